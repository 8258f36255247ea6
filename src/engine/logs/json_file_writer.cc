#include "engine/logs/json_file_writer.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "engine/logs/json_lines.h"
#include "engine/logs/line_joiner.h"

namespace panal {

namespace {

constexpr size_t kMaxBatchBytes = 1 << 20;  // a few milliseconds of work
constexpr size_t kMinBatchBytes = 256 << 10;
constexpr size_t kMaxPartialLineLag = 64 << 10;  // part of the checkpoint format; do not change
constexpr size_t kFreeThreshold = 1 << 20;       // converted raw data that may stay on disk
constexpr size_t kMaxLineBytes = 256 << 10;      // LineJoiner's limit with every byte escaped

Result<size_t> size_of(int file) {
  struct stat s{};
  if (::fstat(file, &s) != 0) return fail(sys_error(errno, "fstat", "the log file"));
  return static_cast<size_t>(s.st_size);
}

std::string read_at(int file, size_t offset, size_t size) {
  std::string out(size, '\0');
  const ssize_t n = ::pread(file, out.data(), size, static_cast<off_t>(offset));
  out.resize(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  return out;
}

Result<> truncate_file(int file, size_t size) {
  if (::ftruncate(file, static_cast<off_t>(size)) != 0)
    return fail(sys_error(errno, "ftruncate", "the log file"));
  return {};
}

}  // namespace

struct JsonLog::Batch {
  std::string lines;          // JSON
  std::string pending_lines;  // see JsonLog::pending_lines()
  Checkpoint next;            // valid once all of `lines` are written
  bool reached_end = false;   // of the raw file
};

JsonLog::JsonLog(const std::string& dir, const std::string& id, LogLimits limits, std::string boot_id)
    : path_(json_log_path(dir, id)),
      raw_path_(raw_log_path(dir)),
      checkpoint_path_(dir + "/" + id + "-json.place"),
      boot_id_(std::move(boot_id)),
      limits_(limits) {}

Result<> JsonLog::rename_legacy_raw_files() {
  const std::string dir = path_.substr(0, path_.rfind('/'));
  TRYV(rename_legacy_log(dir));
  raw_path_ = raw_log_path(dir);
  return {};
}

// A rotation renames PATH.N to PATH.N+1 and increments rotations_, so their difference identifies the file.
std::vector<LogSegment> JsonLog::segments() const {
  std::vector<LogSegment> out;
  for (auto& [number, segment] : numbered_files(path_)) {
    segment.number = rotations_ - number;
    out.push_back(std::move(segment));
  }
  std::ranges::reverse(out);
  if (exists(path_)) out.push_back({.number = rotations_, .path = path_, .active = true});
  return out;
}

std::optional<LogSegment> JsonLog::next_to_compress() const {
  if (limits_.compress)
    for (const auto& s : segments())
      if (!s.compressed && !s.active) return s;
  return std::nullopt;
}

// Shifts the older files up to the first free number. A gap exists only if a crash interrupted a rotation.
Result<> JsonLog::rotate() {
  const auto files = numbered_files(path_);
  const auto name = [this](uint64_t number, bool compressed) {
    return path_ + "." + std::to_string(number) + (compressed ? ".gz" : "");
  };
  const auto limit = static_cast<uint64_t>(limits_.max_files - 1);
  uint64_t free_number = 1;
  while (free_number < limit && files.contains(free_number)) ++free_number;
  for (const auto& [number, file] : files) {
    if (file.compressed)
      ::unlink(name(number, /*compressed=*/false).c_str());  // left over from the compression
    if (number > limit || number == free_number) ::unlink(file.path.c_str());
  }
  for (; free_number > 1; --free_number) {
    const auto& file = files.at(free_number - 1);
    if (::rename(file.path.c_str(), name(free_number, file.compressed).c_str()) != 0)
      return fail(sys_error(errno, "rename", file.path));
  }
  // With max-file=1, no rotated file is kept.
  const int done =
      limit == 0 ? ::unlink(path_.c_str()) : ::rename(path_.c_str(), name(1, /*compressed=*/false).c_str());
  if (done != 0 && errno != ENOENT) return fail(sys_error(errno, "rename", path_));
  ++rotations_;
  return {};
}

// The checkpoint has a fixed length, so one write replaces it completely.
Result<> JsonLog::save_checkpoint(const Checkpoint& checkpoint) {
  const Fd file(::open(checkpoint_path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", checkpoint_path_));
  const std::string text =
      fmt::format("{:020} {:020} {:020} {:020} {:020} {}\n", checkpoint.raw_number, checkpoint.raw_offset,
                  checkpoint.emitted, checkpoint.json_size, checkpoint.flush_offset, boot_id_);
  if (::pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size()))
    return fail(sys_error(errno, "write", checkpoint_path_));
  checkpoint_ = checkpoint;
  return {};
}

// Reads what save_checkpoint() wrote. If that is missing, malformed or from an earlier boot,
// resume_by_timestamp() decides instead, and may truncate the JSON file.
Result<> JsonLog::load_checkpoint(int json_file) {
  enum Field : size_t { kRawNumber, kRawOffset, kEmitted, kJsonSize, kFlushOffset, kBootId, kFieldCount };
  const auto fields = split(trim(read_file(checkpoint_path_, 4096).value_or("")), ' ');
  if (fields.size() != kFieldCount) return resume_by_timestamp(json_file, {});

  bool is_valid = true;
  const auto number = [&](Field field) {
    const int64_t value = parse_int(fields[field]).value_or(-1);
    is_valid &= value >= 0;
    return static_cast<size_t>(value);
  };
  const Checkpoint saved{.raw_number = number(kRawNumber),
                         .raw_offset = number(kRawOffset),
                         .emitted = number(kEmitted),
                         .json_size = number(kJsonSize),
                         .flush_offset = number(kFlushOffset)};
  if (!is_valid) return resume_by_timestamp(json_file, {});
  if (fields[kBootId] != boot_id_) return resume_by_timestamp(json_file, saved);
  checkpoint_ = saved;
  return {};
}

// After a power loss, resumes after the last complete line of the JSON file, or at the checkpoint if there is
// none.
Result<> JsonLog::resume_by_timestamp(int json_file, Checkpoint checkpoint) {
  TRY(checkpoint.json_size, size_of(json_file));
  const size_t from = checkpoint.json_size - std::min(checkpoint.json_size, 2 * kMaxLineBytes);
  const std::string end = read_at(json_file, from, checkpoint.json_size - from);
  const size_t last = end.rfind('\n');
  if (last == std::string::npos) {  // no complete line
    checkpoint.json_size = from;
    TRYV(truncate_file(json_file, from));
    return save_checkpoint(checkpoint);
  }
  checkpoint.json_size = from + last + 1;
  TRYV(truncate_file(json_file, checkpoint.json_size));
  // The last complete JSON line gives the time up to which the raw log has been converted.
  const size_t before = last == 0 ? std::string::npos : end.rfind('\n', last - 1);
  const size_t begin = before == std::string::npos ? 0 : before + 1;
  const auto line = parse_json_line(std::string_view(end).substr(begin, last - begin));
  if (!line) return save_checkpoint(checkpoint);
  checkpoint.emitted = 0;
  checkpoint.flush_offset = 0;
  for (const auto& segment : log_segments(raw_path_)) {
    TRY(const Fd raw_file, open_segment(segment));
    checkpoint.raw_number = segment.number;
    const off_t data = ::lseek(raw_file.get(), 0, SEEK_DATA);  // skips the freed data
    TRY(checkpoint.raw_offset, size_of(raw_file.get()));
    // ENXIO means that the whole file is freed. Otherwise the loop below looks for the first raw line that is
    // newer than the last JSON line. Freed data reads as null bytes.
    if (data < 0 && errno == ENXIO) continue;
    checkpoint.raw_offset = static_cast<size_t>(std::max<off_t>(data, 0));
    for (std::string block;
         !(block = read_at(raw_file.get(), checkpoint.raw_offset, kMaxBatchBytes)).empty();) {
      size_t at = std::min(block.find_first_not_of('\0'), block.size());
      for (size_t stop; (stop = block.find('\n', at)) != std::string::npos; at = stop + 1) {
        const auto next = parse_log_line(std::string_view(block).substr(at, stop - at));
        if (!next || next->time <= line->time) continue;
        checkpoint.raw_offset += at;
        return save_checkpoint(checkpoint);
      }
      checkpoint.raw_offset += at == 0 ? block.size() : at;
    }
  }
  return save_checkpoint(checkpoint);
}

// Accounts for the lines that an interrupted step wrote before it could save its checkpoint.
Result<> JsonLog::count_unrecorded_lines(int json_file) {
  TRY(const size_t size, size_of(json_file));
  Checkpoint checkpoint = *checkpoint_;
  if (size < checkpoint.json_size) {  // the file is new or was truncated
    checkpoint.json_size = size;
    return save_checkpoint(checkpoint);
  }
  size_t complete_size = checkpoint.json_size;
  for (size_t at = checkpoint.json_size; at < size;) {
    const std::string block = read_at(json_file, at, kMaxBatchBytes);
    if (block.empty()) return fail(Code::kInternal, "failed to read " + path_);
    for (size_t end = 0; (end = block.find('\n', end)) != std::string::npos; ++end) {
      ++checkpoint.emitted;
      complete_size = at + end + 1;
    }
    at += block.size();
  }
  if (complete_size < size) TRYV(truncate_file(json_file, complete_size));
  checkpoint.json_size = complete_size;
  if (checkpoint != *checkpoint_) TRYV(save_checkpoint(checkpoint));  // a rotation would lose the count
  return {};
}

Result<JsonLog::StepResult> JsonLog::step(const std::string& attributes, bool exited) {
  const auto all = log_segments(raw_path_);
  if (all.empty()) return StepResult::kDone;
  const Fd json_file(::open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!json_file) return fail(sys_error(errno, "open", path_));
  if (!checkpoint_) TRYV(load_checkpoint(json_file.get()));
  TRYV(count_unrecorded_lines(json_file.get()));
  // After a missed rotation, conmon's active file has only a provisional number, which a checkpoint must not
  // record.
  if (all.size() > 1 && all.back().path == raw_path_) return StepResult::kNumberRawFile;
  auto from =
      std::ranges::find_if(all, [this](const auto& s) { return s.number >= checkpoint_->raw_number; });
  if (from == all.end()) from = all.begin();  // conmon's files were deleted
  TRY(const Fd raw_file, open_segment(*from));
  TRY(const size_t size, size_of(raw_file.get()));
  // The checkpoint's raw file is gone or was truncated, so the conversion starts at the beginning of `from`.
  if (from->number != checkpoint_->raw_number || size < checkpoint_->raw_offset)
    TRYV(save_checkpoint({.raw_number = from->number, .json_size = checkpoint_->json_size}));
  const bool last = std::next(from) == all.end();
  for (;;) {
    TRY(const StepResult next,
        convert_batch(*from, raw_file.get(), json_file.get(), attributes, last, exited));
    // Opening a compressed file decompresses all of it, so its batches are converted in one step.
    if (next == StepResult::kMore && from->compressed) continue;
    if (next != StepResult::kDone || last) return next;
    // An older raw file is completely converted, so the checkpoint moves on and the file is deleted.
    TRYV(save_checkpoint({.raw_number = std::next(from)->number, .json_size = checkpoint_->json_size}));
    ::unlink(from->path.c_str());
    return StepResult::kMore;
  }
}

// Converts and appends one batch, and frees its raw data. kDone refers only to the end of `from`. `last`
// means that `from` is the newest raw file.
Result<JsonLog::StepResult> JsonLog::convert_batch(const LogSegment& from, int raw_file, int json_file,
                                                   const std::string& attributes, bool last, bool exited) {
  TRY(Batch batch, read_batch(raw_file, attributes, last, exited));
  TRY(const bool all, write_batch(json_file, batch));
  if (!all) return StepResult::kRotate;
  pending_lines_ = std::move(batch.pending_lines);
  if (last) free_raw_data(from, exited && batch.reached_end);
  return batch.reached_end ? StepResult::kDone : StepResult::kMore;
}

// Converts the raw data after the checkpoint to JSON lines in memory, and computes the next checkpoint.
// `last` means that the raw file is the newest one.
Result<JsonLog::Batch> JsonLog::read_batch(int raw_file, const std::string& attributes, bool last,
                                           bool exited) {
  const Checkpoint& checkpoint = *checkpoint_;
  // The batch shrinks with max-size, because the lines that do not fit in the file are converted again.
  const size_t batch_bytes =
      limits_.max_size_bytes > 0
          ? std::clamp(static_cast<size_t>(limits_.max_size_bytes) * 2, kMinBatchBytes, kMaxBatchBytes)
          : kMaxBatchBytes;
  // If an earlier attempt has flushed unfinished lines, the batch ends at the same position.
  const size_t until_flush = checkpoint.flush_offset > checkpoint.raw_offset
                                 ? checkpoint.flush_offset - checkpoint.raw_offset
                                 : SIZE_MAX;
  const std::string block = read_at(raw_file, checkpoint.raw_offset, std::min(batch_bytes, until_flush));
  Batch out;
  out.reached_end = block.size() < std::min(batch_bytes, until_flush);
  out.lines.reserve(block.size() + block.size() / 4);
  std::string* into = &out.lines;
  size_t to_skip = checkpoint.emitted;
  TimestampConverter timestamps;
  using Joiner = LineJoiner<Timestamp>;
  Joiner joiner(kMaxPartialLineLag, [&](const Joiner::Line& line) {
    if (to_skip > 0)
      --to_skip;
    else
      append_json_line(*into, line.text, line.newline, line.stream, attributes, line.time.view());
  });
  size_t at = 0;
  for (size_t end; (end = block.find('\n', at)) != std::string::npos; at = end + 1) {
    const size_t offset = checkpoint.raw_offset + at;
    const auto raw = split_log_line(std::string_view(block).substr(at, end - at));
    if (!raw) continue;
    const Timestamp time = timestamps.to_utc(raw->timestamp);
    if (time.size > 0) joiner.add({raw->stream, time, raw->text, raw->complete}, offset);
  }
  if (at == 0 && (!out.reached_end || !last)) at = block.size();  // skips data that conmon did not write
  const size_t reached = checkpoint.raw_offset + at;
  out.next = checkpoint;
  // The flush position is saved before the lines are written, so that a repeated step splits them at the same
  // place.
  if (last && exited && out.reached_end && joiner.resume_point()) {
    out.next.flush_offset = reached;
    TRYV(save_checkpoint(out.next));
  }
  // Unfinished lines are written at the saved flush position, and at the end of an older raw file.
  if (reached == out.next.flush_offset || (!last && out.reached_end)) joiner.flush();
  // The next step starts at the oldest unfinished line, and skips the lines that were written since then.
  const auto mark = joiner.resume_point().value_or(Joiner::ResumePoint{reached, 0});
  out.next.raw_offset = mark.offset;
  // Lines that are still to be skipped carry over to the next batch, unless the raw file has no more data.
  out.next.emitted = mark.emitted + (out.reached_end ? 0 : to_skip);
  if (reached >= out.next.flush_offset) out.next.flush_offset = 0;
  // The lines that are still unfinished go to readers only, not to the file.
  into = &out.pending_lines;
  joiner.flush();
  return out;
}

// Appends as many of the batch's lines as max-size allows, and saves the checkpoint. Returns false if the
// file is full and the remaining lines belong in the next one.
Result<bool> JsonLog::write_batch(int json_file, Batch& batch) {
  size_t fits = batch.lines.size();
  const size_t size = checkpoint_->json_size;
  const auto limit = static_cast<size_t>(limits_.max_size_bytes);
  if (limit > 0 && size + fits > limit) {
    const size_t room = limit > size ? limit - size : 0;
    const size_t end = room == 0 ? std::string::npos : batch.lines.rfind('\n', room - 1);
    fits = end == std::string::npos ? 0 : end + 1;
    if (size == 0 && fits == 0) fits = batch.lines.find('\n') + 1;  // the line exceeds max-size
  }
  if (auto written = write_all(json_file, std::string_view(batch.lines).substr(0, fits)); !written) {
    TRY(const size_t now, size_of(json_file));
    pending_lines_ = batch.lines + batch.pending_lines;
    if (now > size)
      pending_lines_.erase(0, pending_lines_.rfind('\n', now - size - 1) + 1);  // these lines were written
    return std::unexpected(written.error());
  }
  Checkpoint next = batch.next;
  // After a partial write, the raw position stays, and the next step skips the lines that are written.
  if (fits < batch.lines.size()) {
    next = *checkpoint_;
    next.emitted +=
        static_cast<size_t>(std::ranges::count(std::string_view(batch.lines).substr(0, fits), '\n'));
  }
  next.json_size = size + fits;
  if (next != *checkpoint_) TRYV(save_checkpoint(next));
  return fits == batch.lines.size();
}

// Frees the raw data exactly up to the checkpoint, because conmon may be writing the next byte.
void JsonLog::free_raw_data(const LogSegment& from, bool all) {
  if (freed_number_ != from.number) freed_ = 0;
  freed_number_ = from.number;
  const size_t converted = checkpoint_->raw_offset;
  // Unless `all` is set, the data is freed only in steps of kFreeThreshold.
  if (from.compressed || converted <= freed_ || (!all && converted < freed_ + kFreeThreshold)) return;
  const Fd file(::open(from.path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file)
    (void)::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                      static_cast<off_t>(converted));
  freed_ = converted;
}

JsonLog::RawPosition JsonLog::raw_end() const {
  const auto all = log_segments(raw_path_);
  struct stat s{};
  if (all.empty() || ::stat(all.back().path.c_str(), &s) != 0) return {};
  return {all.back().number, static_cast<size_t>(s.st_size)};
}

bool JsonLog::has_converted(const RawPosition& end) const {
  return checkpoint_ && (checkpoint_->raw_number > end.number ||
                         (checkpoint_->raw_number == end.number && checkpoint_->raw_offset >= end.offset));
}

}  // namespace panal
