// The first thing to do about each kind of trouble in runtime/observe/notices.hpp.

/** `page` shows more about the trouble. */
interface Advice {text: string, page?: string}

const advice: Record<string, Advice> = {
  no_leader: {page: "partitions", text: "An election takes seconds. If this lasts, start a majority of the partition's nodes, and check that they reach each other."},
  no_endpoint: {page: "nodes", text: "Start a node that has an S3 address."},
  node_down: {page: "nodes", text: "Start the node, or read its log if it does not start. If its machine is lost for good, remove or replace the node. Stop no other node meanwhile."},
  node_not_ready: {page: "nodes", text: "The node is starting or stopping. If this lasts, read its log."},
  unlisted_members: {text: "Give the nodes the current topology file."},
  missing_copies: {page: "nodes", text: "The node fetches the copies by itself. If their number stops falling, check that all storage nodes run."},
  replica_behind: {page: "partitions", text: "The replica catches up by itself. If this lasts, start the partition's other nodes."},
  damaged_metadata: {page: "partitions", text: "Dunlin rebuilds the replica from an intact one. Test that node's disk."},
  replicas_differ: {page: "partitions", text: "Keep the disks of all the partition's nodes as they are, and test their memory and disks."},
  hanging_disk: {page: "nodes", text: "Check the kernel log, and then restart the machine or replace the disk."},
  foreign_node: {page: "nodes", text: "Stop the node that has the wrong topology file or folder, and give it the right one."},
  node_certificate: {page: "nodes", text: "Renew the nodes' certificates."},
  s3_certificate: {text: "Replace the certificate of the S3 endpoint."},
  lost_objects: {page: "damage", text: "Bring back the disks that failed, or restore the objects from a backup."},
  single_copy: {page: "classes", text: "Add nodes, and raise the number of copies."},
  full: {page: "nodes", text: "Add a disk or a node, or delete objects. Their space returns after about ten minutes."},
  clock: {text: "Correct the clock of that node."},
  clock_jump: {text: "Correct the clocks. If they are right, accept their time with dunlin clock accept."},
  old_release: {page: "nodes", text: "Install the release that the other nodes run."},
  sealing_keys: {text: "Give every node the current file of sealing keys."},
  unfinished: {page: "files", text: "Wait for the restore or conversion. If none is running, repeat it."},
  moves: {page: "nodes", text: "Start the nodes that the move waits for, or add space."},
  sweep: {page: "jobs", text: "A partition may have lost metadata. Read the manual's page Recovery before you change anything."},
  backup: {page: "backups", text: "Remove the cause that the message names. Then start a backup, or wait for the next attempt."},
  settings: {page: "settings", text: "Look up what each node lacks or keeps."},
  held_work: {page: "jobs", text: "This is expected in a copy of a cluster. If the real cluster has moved, run dunlin claim."},
  external_store: {page: "classes", text: "Check the store, its keys, and the network between it and the access nodes."},
  regions: {page: "regions", text: "Check that the other regions run, and that their gates can be reached."},
  unavailable_buckets: {page: "regions", text: "Bring the buckets' region back, or promote their standbys."},
  replication: {page: "replication", text: "Remove the cause that the last error names. Replication then retries by itself."},
  abandoned_versions: {page: "replication", text: "Copy the versions that the destination needs, and then run dunlin replication accept."},
  job: {page: "jobs", text: "Remove the cause that the last error names. The job then retries by itself."},
  events: {page: "events", text: "Start the target, or purge its backlog if its events are no longer needed."},
  nfs: {page: "requests?show=Failed", text: "Look up the step at which the request has failed."},
  audit: {text: "Check the destinations of the audit records, and the free space in the node's folder."},
  requests: {page: "requests?show=Failed", text: "Look up the step at which the requests fail. If another trouble is shown, resolve that first."},
  cut_off: {page: "nodes", text: "Check the network of that node, and the firewall in front of the control ports. Stop no other node meanwhile."},
  link: {page: "nodes", text: "Check the network and the firewalls between the two nodes."},
  usage: {text: "Check the disk that holds the node's folder."},
};

export const adviceFor = (kind: string): Advice => advice[kind] ?? {text: "The manual's page Troubleshooting explains this message."};
