#include "recovery/backups/content_check.h"

#include "base/log.h"
#include "recovery/backups/loss_report.h"

namespace panal {

Task<std::vector<size_t>> find_continued_items(const BackupContext& context, BackupArchive& archive,
                                               const BackupManifest& previous,
                                               const BackupManifest& manifest) {
  std::vector<size_t> continued;
  for (const SuccessorCandidate candidate : find_successor_candidates(previous, manifest)) {
    if (!continued.empty() && continued.back() == candidate.vanished) continue;
    const BackupItem& vanished = manifest.items[candidate.vanished];
    Transfer transfer{manifest.items[candidate.present], archive.access(vanished.repository).password};
    transfer.item.repository = vanished.repository;
    transfer.item.copy = vanished.copy;
    transfer.item.is_file = vanished.is_file;
    NodeRequest request{.operation = "compare",
                        .target = archive.target(),
                        .writer = archive.writer(),
                        .transfers = {transfer}};
    const auto reply = co_await context.nodes.ask(vanished.node_id, std::move(request), archive.cancel());
    if (!reply)
      log::warn("failed to compare data with its last copy",
                {{"item", vanished.description()}, {"error", reply.error().message}});
    else if (reply->has_kept_original)
      continued.push_back(candidate.vanished);
  }
  co_return continued;
}

}  // namespace panal
