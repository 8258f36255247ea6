#include "cli/volume/failover_loss.h"

#include <fmt/core.h>

#include "base/text.h"
#include "cli/command/session.h"
#include "cli/format/values.h"
#include "client/swarm.h"

namespace panal::cli {

static std::string describe_loss(const std::string& volume, const std::string& node, WallTime since) {
  return fmt::format("WARNING: volume {} continues on {} without the writes since {} ({} ago).", volume, node,
                     format_local_rfc3339(since), lower(format_time_since(since)));
}

void warn_about_failover(const client::VolumeFailover& failover) {
  if (failover.lost_since) print_error(describe_loss(failover.volume, failover.node, *failover.lost_since));
}

std::vector<std::string> describe_node_removal(const client::Client& client, const std::string& node) {
  std::vector<std::string> warnings;
  const auto volumes = client::ClusterVolumeApi(client).list();
  if (!volumes || volumes->empty()) return warnings;
  const auto found = client.nodes().inspect(node);
  for (const client::ClusterVolumeInfo& volume : *volumes) {
    if (!found || volume.primary_id != found->id) continue;
    if (!volume.next_failover)
      warnings.push_back(
          fmt::format("WARNING: no replica of volume {0} is ready to take over. See: panal volume status {0}",
                      volume.name));
    else if (volume.next_failover->lost_since)
      warnings.push_back(
          describe_loss(volume.name, volume.next_failover->node, *volume.next_failover->lost_since));
  }
  return warnings;
}

}  // namespace panal::cli
