#include "history/logs/log_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "engine/logs/json_file_writer.h"

namespace panal::history {

static constexpr size_t kMaxEntryBytes = 256 << 10;  // the longest entry, with every byte escaped
static constexpr size_t kMaxJoinedLineBytes = 256 << 10;

static Result<> read_status(OpenLogFile& file) {
  struct stat status{};
  if (::fstat(file.fd.get(), &status) != 0) return fail(sys_error(errno, "fstat", file.path));
  file.size = static_cast<size_t>(status.st_size);
  file.modified = WallTime(std::chrono::seconds(status.st_mtim.tv_sec + 1));
  return {};
}

Result<> OpenLogFile::decompress(const std::string& directory) {
  if (!std::exchange(is_compressed, false)) return {};
  TRYV(make_dirs(directory));
  TRY(fd, decompress_log(std::move(fd), path, directory));
  return read_status(*this);
}

Result<std::vector<OpenLogFile>> open_log_files(const std::string& directory, const LogOrigin& origin) {
  const std::vector<LogSegment> segments = origin.is_json ? JsonLog(directory, origin.id, {}, "").segments()
                                                          : log_segments(raw_log_path(directory));
  std::vector<OpenLogFile> files;
  for (const LogSegment& segment : segments) {
    OpenLogFile file{
        Fd(::open(segment.path.c_str(), O_RDONLY | O_CLOEXEC)), segment.path, segment.compressed, 0, {}};
    // It has been compressed since the listing, or it is the active file of a container that has never run.
    if (!file.fd && errno == ENOENT) {
      file.path += ".gz";
      file.is_compressed = true;
      file.fd = Fd(::open(file.path.c_str(), O_RDONLY | O_CLOEXEC));
      if (!file.fd && errno == ENOENT) continue;
    }
    if (!file.fd) return fail(sys_error(errno, "open", file.path));
    TRYV(read_status(file));
    files.push_back(std::move(file));
  }
  return files;
}

void ChunkReader::add_entry(const LogLine& entry) {
  const bool is_stderr = entry.stream == 2, is_complete = entry.text.ends_with('\n');
  UnfinishedLine& line = unfinished_[is_stderr];
  line.stamp = {entry.time, is_stderr};
  line.text.append(entry.text, 0, entry.text.size() - is_complete);
  if (!is_complete && line.text.size() < kMaxJoinedLineBytes) return;
  chunk_.add(line.stamp, line.text);
  line.text.clear();
}

void ChunkReader::finish() {
  for (UnfinishedLine& line : unfinished_)
    if (!line.text.empty()) chunk_.add(line.stamp, std::exchange(line.text, {}));
}

Result<> ChunkReader::read(const OpenLogFile& file, size_t chunk_index) {
  // It includes the byte before the chunk, which shows whether an entry begins at the chunk's start.
  const size_t lead = chunk_index == 0 ? 0 : 1, start = chunk_index * kChunkBytes - lead;
  std::string buffer(std::min(file.size - start, lead + kChunkBytes + kMaxEntryBytes), '\0');
  const ssize_t count = ::pread(file.fd.get(), buffer.data(), buffer.size(), static_cast<off_t>(start));
  if (count < 0) return fail(sys_error(errno, "read", "a log file"));
  const std::string_view text(buffer.data(), static_cast<size_t>(count));

  size_t begin = lead == 0 ? 0 : std::min(text.find('\n'), text.size()) + 1;
  for (size_t end = 0; begin < lead + kChunkBytes; begin = end + 1) {
    end = text.find('\n', begin);
    if (end == std::string_view::npos) break;
    if (const auto entry = parse_log_line(text.substr(begin, end - begin))) add_entry(*entry);
  }
  return {};
}

}  // namespace panal::history
