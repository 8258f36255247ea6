#include "node/saved_tables.h"

#include "base/log.h"

namespace panal {

static constexpr size_t kMaxSavedTablesBytes = 256 << 20;
static constexpr Duration kSaveTablesDelay = 200ms;

std::optional<Assignments> SavedTables::load() const {
  const auto text = deps_.files->read(path_, kMaxSavedTablesBytes);
  if (!text) return std::nullopt;
  auto tables = decode_assignments(*text);
  if (tables) return std::move(*tables);
  log::warn("failed to load the saved network assignments", {{"error", tables.error().message}});
  return std::nullopt;
}

void SavedTables::save(const Assignments& assignments) {
  Assignments& tables = unsaved_.emplace(assignments);
  tables.index = 0;  // The index changes even if the tables do not, and the next start ignores it.
  tables.tasks.clear();
  tables.secrets.clear();
  tables.configs.clear();
  for (auto& table : tables.networks) table.network.encryption.keys.clear();  // The kernel keeps them.
  if (flushing_.size() == 0) flushing_.spawn(flush());
}

Task<void> SavedTables::cancel() {
  unsaved_.reset();
  co_await flushing_.join();
}

// Waits briefly so that a burst of changes causes one write, and then writes until no copy is pending.
Task<void> SavedTables::flush() {
  co_await deps_.loop.sleep(kSaveTablesDelay);
  while (unsaved_) {
    const auto tables = std::make_shared<const Assignments>(*std::exchange(unsaved_, std::nullopt));
    const auto write_if_changed = [files = deps_.files, path = path_, tables] {
      const std::string text = encode(*tables);
      if (const auto stored = files->read(path, text.size()); stored && *stored == text) return Result<>{};
      return replace_file(*files, path, text);
    };
    if (const auto written = co_await blocking(deps_.loop, write_if_changed); !written)
      log::warn("failed to save the network tables", {{"error", written.error().message}});
  }
}

}  // namespace panal
