#include "ca/rotation_status.h"

namespace panal {

RotationStatus rotation_status(const Store& store, Crypto& crypto) {
  const ClusterSettings& settings = store.cluster;
  // A next root exists during phase 1, and a previous root during phase 2.
  const bool is_distributing = !settings.next_ca_certificate.empty();
  RotationStatus status{.is_in_progress = is_distributing || !settings.previous_ca_certificate.empty(),
                        .started = settings.rotation_started,
                        .has_outdated_backup = settings.has_outdated_backup};
  if (!status.is_in_progress) return status;

  const auto signer = crypto.fingerprint(settings.ca_certificate);
  const auto target = is_distributing ? crypto.fingerprint(settings.next_ca_certificate) : signer;
  // A node lists the root that it believes to be the signer first. A report from the time of another signer
  // does not count: if the swarm rotates back to that signer, the old report would look current although the
  // node may have renewed since.
  const auto is_ready = [&](const NodeDescription& node) {
    if (!signer || !target || !node.trusted_fingerprints.starts_with(*signer)) return false;
    return is_distributing ? node.trusted_fingerprints.contains(*target) : node.issuer_fingerprint == *target;
  };
  for (const auto& [id, node] : store.nodes)
    if (!is_ready(node.description)) status.blocking_nodes.push_back(&node);
  return status;
}

Command record_swarm_backup(const Store& store, WallTime now) {
  Command command;
  command.time = now;
  ClusterSettings settings = store.cluster;
  if (settings.has_current_backup) return command;
  settings.has_current_backup = true;
  settings.has_outdated_backup = false;
  command.put(Kind::kCluster, std::move(settings), store.cluster.meta.version);
  return command;
}

}  // namespace panal
