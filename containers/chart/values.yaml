# The image that you have built from containers/Containerfile.  Required.
image: ""
imagePullSecrets: []

# An existing Secret with the keys "cluster" (the nodes' shared secret) and "password" (of the owner).  By default it has
# the name of the release.
secretName: ""

replicas: 3

# The first database, and the superuser that owns it.  They cannot be changed later.
database: app
owner: app

# An upgrade fails if it would cost the majority, because a pod is not ready.  Its message names the number that forces it.
forceRevision: 0

# Settings of PostgreSQL, as in {max_connections: 200}.  "paxosctl config" cannot change these.
# A new cluster has room for 16 further databases.  {paxos.max_databases: 32} makes room for more.
settings: {}

# Further environment variables, in the form of a container's "env".
env: []

# An existing ConfigMap with the files of /docker-entrypoint-initdb.d.
initScripts: ""

storage:
  size: 10Gi
  className: ""

resources: {}

# "required" never puts two nodes into the same topology domain.  "preferred" also runs on a single machine.
antiAffinity: required
topologyKey: kubernetes.io/hostname

# How long a node that is being stopped waits for open transactions.
drainSeconds: 30

# The certificates name the Service.  These are further names, such as that of a load balancer.
extraNames: []
clusterDomain: cluster.local
