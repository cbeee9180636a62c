# Settings of this node. docs/reference/settings.md lists them all.
path.data: /var/lib/jeton

# By default, only this machine can reach the node.
#network.host: _site_
#node.name: node0
# A value may have placeholders for the variables in /etc/default/jeton, and for the
# host name: ${NAME}, ${NAME:default}, ${HOSTNAME}.

# Nodes with the same values here form a cluster automatically. Delete the first
# line once it exists.
#cluster.initial_master_nodes: [node0, node1, node2]
#discovery.seed_hosts: [10.0.0.1, 10.0.0.2, 10.0.0.3]
#cluster.join_secret_file: /etc/jeton/join_secret
