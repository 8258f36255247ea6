#include "history/logs/log_chunk.h"

#include <re2/re2.h>
#include <zstd.h>

#include <algorithm>
#include <cstring>

#include "model/history.h"

namespace panal::history {

static constexpr size_t kMaxFrameBytes = 2 * kChunkBytes;

void LogChunk::add(LineStamp stamp, std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);  // from a terminal
  text += line;
  if (line.contains('\n')) std::replace(text.end() - std::ssize(line), text.end(), '\n', ' ');
  text += '\n';
  stamps.push_back(stamp);
}

// ---- The stored form

static Result<> append_frame(std::string& out, const void* data, size_t size) {
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!context) return fail(Code::kInternal, "compress a log: out of memory");
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  const size_t start = out.size();
  out.resize(start + ZSTD_compressBound(size));
  const size_t written = ZSTD_compress2(context.get(), out.data() + start, out.size() - start, data, size);
  if (ZSTD_isError(written))
    return fail(Code::kInternal, std::string("compress a log: ") + ZSTD_getErrorName(written));
  out.resize(start + written);
  return {};
}

// A stamp is twice the nanoseconds since the epoch, plus 1 for stderr. Each is stored as the difference from
// its predecessor, in 64 bits of little endian.
Result<std::string> compress_chunk(const LogChunk& chunk) {
  std::vector<uint64_t> differences;
  uint64_t previous = 0;
  for (const LineStamp& stamp : chunk.stamps) {
    const uint64_t value = static_cast<uint64_t>(stamp.time.time_since_epoch().count()) * 2 + stamp.is_stderr;
    differences.push_back(value - std::exchange(previous, value));
  }
  std::string stored;
  TRYV(append_frame(stored, chunk.text.data(), chunk.text.size()));
  TRYV(append_frame(stored, differences.data(), differences.size() * sizeof(uint64_t)));
  return stored;
}

// Decompresses the first frame.
Result<> decompress_text(std::string_view stored, std::string& text) {
  const size_t frame_size = ZSTD_findFrameCompressedSize(stored.data(), stored.size());
  const uint64_t size = ZSTD_getFrameContentSize(stored.data(), stored.size());
  if (!ZSTD_isError(frame_size) && size <= kMaxFrameBytes) {
    text.resize(size);
    if (ZSTD_decompress(text.data(), text.size(), stored.data(), frame_size) == size) return {};
  }
  return fail(Code::kInternal, "the file is damaged");
}

Result<std::vector<LineStamp>> decompress_stamps(std::string_view stored) {
  // An error code is larger than any size.
  const size_t text_size =
      std::min(ZSTD_findFrameCompressedSize(stored.data(), stored.size()), stored.size());
  std::string differences;
  TRYV(decompress_text(stored.substr(text_size), differences));
  std::vector<LineStamp> stamps;
  uint64_t value = 0;
  for (size_t offset = 0; offset + sizeof value <= differences.size(); offset += sizeof value) {
    uint64_t difference = 0;
    std::memcpy(&difference, differences.data() + offset, sizeof difference);
    value += difference;
    stamps.push_back({WallTime(Duration(static_cast<int64_t>(value / 2))), value % 2 == 1});
  }
  return stamps;
}

// ---- Matching

Result<LinePattern> LinePattern::parse(const std::string& pattern) {
  if (pattern.size() > kMaxPatternBytes)
    return fail(Code::kInvalid, "the pattern is longer than " + std::to_string(kMaxPatternBytes) + " bytes");
  LinePattern parsed;
  if (pattern.find_first_of("\\^$.|?*+()[]{}\n") == std::string::npos) {
    parsed.literal_ = pattern;
    return parsed;
  }
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_nl(true);
  options.set_never_capture(true);
  if (const re2::RE2 plain(pattern, options); !plain.ok())
    return fail(Code::kInvalid, "the pattern is no valid regular expression: " + plain.error());
  parsed.expression_ = std::make_shared<const re2::RE2>("(?m)" + pattern, options);
  return parsed;
}

size_t LinePattern::find(std::string_view text, size_t start) const {
  const char* found = nullptr;
  if (!expression_) {
    found = static_cast<const char*>(
        ::memmem(text.data() + start, text.size() - start, literal_.data(), literal_.size()));
  } else if (re2::StringPiece match; expression_->Match(re2::StringPiece(text.data(), text.size()), start,
                                                        text.size(), re2::RE2::UNANCHORED, &match, 1)) {
    found = match.data();
  }
  return found ? static_cast<size_t>(found - text.data()) : std::string_view::npos;
}

std::vector<LineMatch> LinePattern::find_lines(std::string_view text) const {
  std::vector<LineMatch> matches;
  size_t start = 0, index = 0;  // of the first line that has not been searched
  for (size_t found = find(text, 0); found < text.size(); found = find(text, start)) {
    size_t end = text.find('\n', start);
    for (; end < found; end = text.find('\n', start)) {
      start = end + 1;
      ++index;
    }
    if (end == std::string_view::npos) break;
    matches.push_back({index++, text.substr(start, end - start)});
    start = end + 1;
  }
  return matches;
}

}  // namespace panal::history
