#include "sys/layers/confined_files.h"

#include <signal.h>

#include "base/json.h"
#include "image/copy_job.h"
#include "image/tree_job.h"
#include "sys/process/unpack_process.h"

namespace panal {

static constexpr size_t kMaxOutputBytes = 64 << 10;
static constexpr size_t kMaxRecentDigests = 16;

// Describes the file tree that panal-unpack mounts as its sandbox: the root filesystem and its mounts.
static TreeJob job_of(const RootfsView& rootfs) {
  TreeJob job{.root = rootfs.root,
              .read_only = rootfs.read_only,
              .user_ns = rootfs.user_ns,
              .root_uid = rootfs.root_uid,
              .root_gid = rootfs.root_gid};
  for (const auto& m : rootfs.mounts) job.binds.push_back({m.source, m.target, m.read_only});
  return job;
}

// Returns the `on_process` callback for run_unpack(). It lets the lease on the root filesystem kill the
// running process, and releases the lease when the process exits, even if the client is still sending or
// receiving.
static std::function<void(int)> track_process(std::shared_ptr<RootfsLease> lease) {
  // run_unpack() passes the PID after the start, and 0 after the exit.
  return [lease = std::move(lease)](int pid) mutable {
    if (!lease) return;
    if (pid)
      lease->stop = [pid] { ::kill(pid, SIGKILL); };
    else {
      lease->stop = nullptr;
      lease.reset();
    }
  };
}

// Returns a sink that collects the short output of a command.
static Sink collect_output(std::string& text, const char* verb) {
  return [&text, verb](std::string_view data) -> Task<Result<>> {
    if (text.size() + data.size() > kMaxOutputBytes)
      co_return fail(Code::kInternal,
                     std::string("panal-unpack ") + verb + ": the output exceeds the size limit");
    text.append(data);
    co_return Result<>{};
  };
}

Task<Result<std::string>> ConfinedFiles::stat(RootfsView rootfs, std::string path) {
  std::string text;
  const Sink sink = collect_output(text, "stat");
  const std::string job = encode_json(job_of(rootfs));
  CO_TRYV(co_await run_unpack(loop_, {unpack_path_, "stat", job, path}, {}, sink,
                              track_process(std::move(rootfs.lease))));
  co_return text.substr(0, text.find('\n'));
}

Task<Result<>> ConfinedFiles::read_archive(RootfsView rootfs, std::string path,
                                           std::function<Task<Result<>>(std::string stat)> on_stat,
                                           Sink sink) {
  std::string stat_line;  // The first line is the path stat, and the archive follows.
  bool has_stat = false;
  const Sink split_stat_line = [&](std::string_view data) -> Task<Result<>> {
    if (has_stat) co_return co_await sink(data);
    const size_t end = data.find('\n');
    stat_line.append(data.substr(0, end));
    if (stat_line.size() > kMaxOutputBytes)
      co_return fail(Code::kInternal, "panal-unpack get: the output exceeds the size limit");
    if (end == std::string_view::npos) co_return Result<>{};
    has_stat = true;
    CO_TRYV(co_await on_stat(stat_line));
    if (data.size() > end + 1) co_return co_await sink(data.substr(end + 1));
    co_return Result<>{};
  };
  const std::string job = encode_json(job_of(rootfs));
  co_return co_await run_unpack(loop_, {unpack_path_, "get", job, path}, {}, split_stat_line,
                                track_process(std::move(rootfs.lease)));
}

static Task<Result<>> discard_output(std::string_view) { co_return Result<>{}; }

Task<Result<>> ConfinedFiles::extract_archive(RootfsView rootfs, std::string path, ExtractOptions options,
                                              Source source) {
  TreeJob job = job_of(rootfs);
  job.no_overwrite_dir_non_dir = options.no_overwrite_dir_non_dir;
  if (options.owner) {
    job.set_owner = true;
    job.uid = options.owner->first;
    job.gid = options.owner->second;
  }
  co_return co_await run_unpack(loop_, {unpack_path_, "put", encode_json(job), path}, std::move(source),
                                discard_output, track_process(std::move(rootfs.lease)));
}

Task<Result<>> ConfinedFiles::export_rootfs(RootfsView rootfs, Sink sink) {
  const std::string job = encode_json(job_of(rootfs));
  co_return co_await run_unpack(loop_, {unpack_path_, "export", job}, {}, std::move(sink),
                                track_process(std::move(rootfs.lease)));
}

Task<Result<>> ConfinedFiles::export_layer(std::string upper, std::optional<int64_t> epoch, Sink sink) {
  const TreeJob job{.root = std::move(upper), .read_only = true, .epoch = epoch};
  co_return co_await run_unpack(loop_, {unpack_path_, "upper", encode_json(job)}, {}, std::move(sink));
}

Task<Result<>> ConfinedFiles::list_changes(std::string upper, std::vector<std::string> layers, Sink sink) {
  const TreeJob job{.root = std::move(upper), .layers = std::move(layers)};
  co_return co_await run_unpack(loop_, {unpack_path_, "changes", encode_json(job)}, {}, std::move(sink));
}

// Converts a COPY or ADD request to the job that panal-unpack reads from its standard input.
static CopyJob copy_job(const CopyRequest& request) {
  CopyJob job;
  for (const auto& t : request.trees) job.trees.push_back({t.ignore, t.is_stage});
  for (const auto& s : request.sources)
    job.sources.push_back({static_cast<int64_t>(s.tree), s.pattern, s.unpack});
  for (const auto& [name, content] : request.heredocs) job.heredocs.push_back({name, base64_encode(content)});
  job.destination = request.destination;
  job.exclude = request.exclude;
  job.parents = request.parents;
  job.buildkit_semantics = request.buildkit_semantics;
  job.is_add = request.is_add;
  job.uid = request.owner.first;
  job.gid = request.owner.second;
  job.set_owner = request.has_owner;
  job.chmod = request.chmod;
  job.now = std::chrono::floor<std::chrono::seconds>(request.now).time_since_epoch().count();
  job.epoch = request.epoch;
  return job;
}

// Returns the file tree that panal-unpack sees during a COPY or ADD: an empty tmpfs with read-only mounts of
// the source trees and, if there is one, of `base`.
static TreeJob trees_of(const CopyRequest& request, const std::string& base) {
  TreeJob job;
  job.read_only = true;
  for (const auto& t : request.trees) job.binds.push_back({t.root, copy_tree_path(job.binds.size()), true});
  if (!base.empty()) job.binds.push_back({base, kCopyBase, true});
  return job;
}

Task<Result<CopyDigest>> ConfinedFiles::copy_digest(CopyRequest request) {
  // The key only finds candidates. panal-unpack checks each checkpoint against the files.
  std::string sources;
  for (const auto& tree : request.trees) sources += tree.root + '\0';
  for (const auto& source : request.sources) sources += source.pattern + '\0';
  CopyJob job = copy_job(request);
  for (const RecentDigest& recent : recent_digests_)
    if (recent.sources == sources) job.checkpoints = recent.checkpoints;

  std::string text;
  const Sink sink = collect_output(text, "digest");
  CO_TRYV(co_await run_unpack(loop_, {unpack_path_, "digest", encode_json(trees_of(request, ""))},
                              single_chunk_source(encode_json(job)), sink));
  CO_TRY(const auto line, decode_json<CopyDigestLine>(text));

  std::erase_if(recent_digests_,
                [&sources](const RecentDigest& recent) { return recent.sources == sources; });
  if (!line.checkpoints.empty()) recent_digests_.push_back({std::move(sources), line.checkpoints});
  if (recent_digests_.size() > kMaxRecentDigests) recent_digests_.erase(recent_digests_.begin());
  co_return CopyDigest{line.kind, line.digest};
}

Task<Result<>> ConfinedFiles::copy_layer(std::string base, CopyRequest request, Sink sink) {
  co_return co_await run_unpack(loop_, {unpack_path_, "copy", encode_json(trees_of(request, base))},
                                single_chunk_source(encode_json(copy_job(request))), std::move(sink));
}

}  // namespace panal
