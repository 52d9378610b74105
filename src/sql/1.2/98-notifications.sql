-- 98-notifications.sql
--    The notifier reads the oldest rows in batches (src/learner/notifier.c), and one transaction can leave millions.
--    This comes late, because its lock conflicts with applying notifications until the script commits.

CREATE INDEX notification_order ON paxos.notification (slot, number);
