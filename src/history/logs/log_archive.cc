#include "history/logs/log_archive.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <queue>

#include "base/text.h"

namespace panal::history {

static constexpr std::string_view kChunkSuffix = ".zst";

// The minimum covers a file's blocks and its directory, and bounds the number of files.
static int64_t cost_of_file(int64_t size) { return std::max<int64_t>(size, 16 << 10); }

static std::optional<ChunkFile> parse_chunk_name(const Workload& workload, std::string_view name) {
  if (!name.ends_with(kChunkSuffix)) return std::nullopt;
  const std::vector<std::string> parts = split(name.substr(0, name.size() - kChunkSuffix.size()), ',');
  if (parts.size() != 5) return std::nullopt;
  const auto newest = parse_int(parts[0]), oldest = parse_int(parts[1]), number = parse_int(parts[3]);
  if (!newest || !oldest || !number) return std::nullopt;
  return ChunkFile{
      {workload, parts[2], parts[4]}, WallTime(Duration(*newest)), WallTime(Duration(*oldest)), *number, ""};
}

Result<int64_t> LogArchive::write_chunk(const LogOrigin& origin, const LogChunk& chunk,
                                        int64_t number) const {
  if (chunk.stamps.empty()) return 0;
  TRY(const std::string stored, compress_chunk(chunk));
  const auto [oldest, newest] = std::ranges::minmax(chunk.stamps, {}, &LineStamp::time);
  const std::string directory = directory_ + "/" + origin.workload.key(), staging = directory_ + "/chunk.tmp";
  const std::string path =
      fmt::format("{}/{},{},{},{},{}{}", directory, newest.time.time_since_epoch().count(),
                  oldest.time.time_since_epoch().count(), origin.id, number, origin.container, kChunkSuffix);
  TRYV(make_dirs(directory));
  TRYV(write_file(staging, stored));
  if (::rename(staging.c_str(), path.c_str()) != 0) return fail(sys_error(errno, "rename", staging));
  return cost_of_file(std::ssize(stored));
}

Result<int64_t> LogArchive::add(const LogOrigin& origin, std::vector<OpenLogFile> files,
                                size_t max_bytes) const {
  size_t remaining = 0;
  for (const OpenLogFile& file : files) remaining += file.size;
  int64_t cost = 0, number = 0;
  ChunkReader reader;
  for (OpenLogFile& file : files) {
    const size_t skipped = remaining - std::min(remaining, max_bytes), size = file.size;
    remaining -= size;
    if (skipped >= size) continue;
    TRYV(file.decompress(directory_));
    for (size_t index = skipped / kChunkBytes; index < file.chunk_count(); ++index) {
      TRYV(reader.read(file, index));
      TRY(const int64_t written, write_chunk(origin, reader.take(), number++));
      cost += written;
    }
    file.fd.reset();
  }
  reader.finish();
  TRY(const int64_t written, write_chunk(origin, reader.take(), number));
  return cost + written;
}

Result<std::vector<ChunkFile>> LogArchive::list(const Query& query) const {
  std::vector<ChunkFile> chunks;
  if (!exists(directory_)) return chunks;
  TRY(const std::vector<std::string> keys, list_dir(directory_));
  for (const std::string& key : keys) {
    const std::optional<Workload> workload = Workload::parse(key);
    if (!workload) continue;
    TRY(const std::vector<std::string> names, list_dir(directory_ + "/" + key));
    for (const std::string& name : names) {
      std::optional<ChunkFile> chunk = parse_chunk_name(*workload, name);
      if (!chunk || !query.selects(*workload, chunk->origin.container)) continue;
      chunk->path = fmt::format("{}/{}/{}", directory_, key, name);
      chunks.push_back(std::move(*chunk));
    }
  }
  return chunks;
}

static Result<> remove_chunk(const ChunkFile& chunk) {
  if (::unlink(chunk.path.c_str()) != 0) return fail(sys_error(errno, "unlink", chunk.path));
  ::rmdir(chunk.path.substr(0, chunk.path.rfind('/')).c_str());  // only after its last chunk
  return {};
}

Result<size_t> LogArchive::remove(const Query& query) const {
  TRY(const std::vector<ChunkFile> chunks, list(query));
  for (const ChunkFile& chunk : chunks) TRYV(remove_chunk(chunk));
  return chunks.size();
}

Result<> LogArchive::remove(const LogOrigin& origin) const {
  TRY(const std::vector<ChunkFile> chunks, list({.name = origin.container}));
  for (const ChunkFile& chunk : chunks)
    if (chunk.origin.id == origin.id) TRYV(remove_chunk(chunk));
  return {};
}

Result<int64_t> LogArchive::trim(WallTime now, int64_t budget_bytes) const {
  TRY(std::vector<ChunkFile> chunks, list({}));
  std::ranges::sort(chunks, std::greater(),
                    [](const ChunkFile& chunk) { return std::pair(chunk.newest, chunk.number); });
  struct Share {
    int64_t cost = 0;
    std::vector<std::pair<const ChunkFile*, int64_t>> chunks;  // with their costs, the oldest last
  };
  std::map<std::string, Share> shares;
  int64_t total = 0;
  for (const ChunkFile& chunk : chunks) {
    struct stat status{};
    if (::stat(chunk.path.c_str(), &status) != 0) continue;
    // The week counts from the removal, so a job's only output does not expire with its container.
    if (WallTime(std::chrono::seconds(status.st_mtim.tv_sec)) < now - kLogRetention) {
      TRYV(remove_chunk(chunk));
      continue;
    }
    Share& share = shares[chunk.origin.workload.key()];
    share.cost += share.chunks.emplace_back(&chunk, cost_of_file(status.st_size)).second;
    total += share.chunks.back().second;
  }

  std::priority_queue<std::pair<int64_t, std::string>> largest;
  for (const auto& [key, share] : shares) largest.emplace(share.cost, key);
  while (total > budget_bytes && !largest.empty()) {
    const std::string key = largest.top().second;
    largest.pop();
    Share& share = shares.at(key);
    const auto [chunk, cost] = share.chunks.back();
    share.chunks.pop_back();
    TRYV(remove_chunk(*chunk));
    share.cost -= cost;
    total -= cost;
    if (!share.chunks.empty()) largest.emplace(share.cost, key);
  }
  return total;
}

}  // namespace panal::history
