#include "agent/volumes/problems.h"

#include "base/log.h"
#include "base/text.h"

namespace panal {

// Returns false if the problem was known with the same message.
static bool add_problem(const VolumeContext& context, VolumeCopy& copy, const std::string& kind,
                        const std::string& message) {
  const VolumeProblem first{.kind = kind, .since = context.loop.wall_now()};
  VolumeProblem& problem = copy.primary.problems.try_emplace(kind, first).first->second;
  const bool is_new = std::exchange(problem.message, message) != message;
  context.copies.notify(copy);
  return is_new;
}

void set_outcome(const VolumeContext& context, VolumeCopy& copy, const std::string& work,
                 const Result<>& result) {
  if (result) {
    if (copy.primary.problems.erase(work) > 0) context.copies.notify(copy);
    return;
  }
  const std::string& error = result.error().message;
  if (add_problem(context, copy, work, "the last " + work + " failed: " + error))
    log::warn("a volume's " + work + " failed", {{"volume", copy.volume.name}, {"error", error}});
  context.host.emit_event(copy.volume.name, work + "-failed", {{"error", error}});
}

Task<void> limit_size(const VolumeContext& context, CopyPtr copy) {
  const auto bytes = static_cast<int64_t>(copy->volume.options.size_bytes);
  if (const auto limited = co_await context.pool.set_size_limit(copy->id(), bytes); !limited)
    add_problem(context, *copy, "size", "its size limit is not enforced: " + limited.error().message);
  else
    copy->primary.problems.erase("size");
}

// ---- Damage

// Returns a text such as "2 files (a, b)".
static std::string describe_files(const PathList& files) {
  const bool is_cut = static_cast<size_t>(files.count) > files.paths.size();
  return std::to_string(files.count) + (files.count == 1 ? " file (" : " files (") +
         to_utf8(join(files.paths, ", ")) + (is_cut ? ", ...)" : ")");
}

static void report_repair(const VolumeContext& context, const VolumeCopy& copy, const std::string& action,
                          const std::string& node, const PathList& files) {
  const std::string paths = to_utf8(join(files.paths, ", "));
  log::warn("repaired damaged files of a volume",
            {{"volume", copy.volume.name}, {"event", action}, {"count", files.count}, {"paths", paths}});
  context.host.emit_event(copy.volume.name, action,
                          {{"node", node}, {"files", std::to_string(files.count)}, {"paths", paths}});
}

Task<Result<>> handle_damage(const VolumeContext& context, CopyPtr copy, std::string node_id,
                             const SendResult& result) {
  const std::string node = context.swarm.hostname_of(node_id);
  if (result.damaged_count > 0)
    report_repair(context, *copy, "replica-repaired", node, {result.damaged_count, result.damaged_paths});
  if (std::string message = describe_unrepaired(context, *copy, node_id, result); !message.empty())
    co_await set_damage(context, copy, std::move(message));
  if (result.repairable.count == 0) co_return Result<>{};

  const RepairOptions options{[&] { return context.host.users(copy->id()); }, copy->volume.options.max_pause};
  if (const auto repaired = co_await context.pool.repair(copy->id(), options); !repaired) {
    co_await set_damage(context, copy,
                        "the primary could not repair " + describe_files(result.repairable) + ": " +
                            repaired.error().message);
    co_return fail(wrap("repair the primary", repaired.error()));
  }
  report_repair(context, *copy, "primary-repaired", node, result.repairable);
  co_return Result<>{};
}

std::string describe_unrepaired(const VolumeContext& context, const VolumeCopy& copy,
                                const std::string& node_id, const SendResult& result) {
  const std::string node = context.swarm.hostname_of(node_id);
  const std::string accept = "panal volume verify --trust-primary " + copy.volume.name;
  if (result.unrecovered.count > 0)
    return "the primary has damaged data in " + describe_files(result.unrecovered) + ", which " + node +
           " could not supply; restore a backup, or accept the primary's data with: " + accept;
  if (result.undecided.count > 0)
    return "the primary and " + node + " differ in " + describe_files(result.undecided) +
           ", and no checksum shows which is right, so both are kept; check the primary's data, and restore "
           "a backup or accept it with: " +
           accept;
  return "";
}

Task<Result<>> check_backup_source(const VolumeContext& context, CopyPtr copy, const BackupResult& result) {
  const bool has_replicas = !copy->volume.replicas.empty();
  // Without replicas, no verification can clear the damage.
  if (result.damaged.count == 0 && !has_replicas) co_await set_damage(context, copy, "");
  if (result.damaged.count == 0) co_return Result<>{};
  const std::string message = "a backup has read damaged data in " + describe_files(result.damaged);
  if (copy->is_primary())
    co_await set_damage(
        context, copy,
        message + (has_replicas ? "; repair it with: panal volume verify " + copy->volume.name
                                : "; restore an earlier backup, or replace those files and take another"));
  co_return fail(Code::kInternal, message);
}

Task<void> set_damage(const VolumeContext& context, CopyPtr copy, std::string message) {
  if (message == copy->record.damage) co_return;
  if (!message.empty()) {
    log::error("found damaged data in a volume", {{"volume", copy->volume.name}, {"damage", message}});
    context.host.emit_event(copy->volume.name, "damaged", {{"error", message}});
  }
  const auto saved =
      co_await context.copies.update(copy, [&](CopyRecord& record) { record.damage = message; });
  if (!saved) set_outcome(context, *copy, "verification", saved);
  for (const auto& [node_id, link] : copy->primary.links) link->request();  // The next offer passes it on.
  context.copies.notify(*copy);
}

Task<Result<>> inherit_damage(const VolumeContext& context, CopyPtr copy, bool has_damage) {
  if (const bool is_recorded = !copy->record.damage.empty(); is_recorded == has_damage) co_return Result<>{};
  const std::string message =
      "its previous primary had found damaged data, which may be in this copy; check the data, and restore a "
      "backup or the diverged volume of that node, or accept it with: panal volume verify " +
      copy->volume.name;
  co_return co_await context.copies.update(
      copy, [&](CopyRecord& record) { record.damage = has_damage ? message : ""; });
}

}  // namespace panal
