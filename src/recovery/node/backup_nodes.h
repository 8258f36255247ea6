// Both ends of the call with which a manager makes a node list, upload or download items. It serves the call
// for as long as the daemon runs.
#pragma once
#include "node/swarm_node.h"
#include "recovery/node/engine.h"
#include "recovery/node/inventory.h"
#include "recovery/node/messages.h"

namespace panal {

class BackupNodes {
 public:
  BackupNodes(const BackupEngine& engine, SwarmNode& swarm);

  // An empty `node_id` is this node outside a swarm. The work ends with `cancel`, or when the node goes down.
  Task<Result<>> call(std::string node_id, NodeRequest request, SendReply on_reply, Cancel cancel);
  // For an operation with one reply.
  Task<Result<NodeReply>> ask(std::string node_id, NodeRequest request, Cancel cancel);
  // Resumes the containers that the backup of an earlier daemon has suspended.
  Task<void> recover();

 private:
  Task<Result<>> call_other_node(Node node, NodeRequest request, SendReply on_reply, Cancel cancel);
  Task<Result<>> on_call(RpcStream& stream);
  Task<Result<>> handle(NodeRequest request, SendReply send_reply, Cancel cancel);
  Task<Result<>> upload(NodeRequest request, SendReply send_reply, Cancel cancel);

  const BackupEngine& engine_;
  SwarmNode& swarm_;
  AsyncMutex upload_mutex_, download_mutex_;
  UnreadItems unread_items_;  // at their latest inventory
  Subscription discard_subscription_;
};

}  // namespace panal
