-- 62-notifications.sql
--    The notifier reads the oldest rows in batches (src/learner/notifier.c), and one transaction can leave millions.

CREATE INDEX notification_order ON paxos.notification (slot, number);
