#include "engine/logs/json_log.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "engine/logs/json_lines.h"
#include "engine/logs/line_joiner.h"

namespace panal {

namespace {

constexpr size_t kBatch = 1 << 20;  // a few milliseconds of work
constexpr size_t kSmallestBatch = 256 << 10;
constexpr size_t kFarBehind = 64 << 10;     // what an unfinished line may hold up; belongs to what is stored
constexpr size_t kFreed = 1 << 20;          // text that is moved, and still there
constexpr size_t kLongestLine = 256 << 10;  // of JSON: LineJoiner's, with each byte escaped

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

Result<> shorten(int file, size_t size) {
  if (::ftruncate(file, static_cast<off_t>(size)) != 0)
    return fail(sys_error(errno, "ftruncate", "the log file"));
  return {};
}

}  // namespace

struct JsonLog::Piece {
  std::string lines;    // JSON
  std::string rest;     // as rest()
  Place next;           // when all of them are in the file
  bool to_end = false;  // of the text
};

JsonLog::JsonLog(const std::string& folder, const std::string& id, LogLimits limits, std::string boot)
    : path_(json_log_in(folder, id)),
      text_path_(log_in(folder)),
      place_path_(folder + "/" + id + "-json.place"),
      boot_(std::move(boot)),
      limits_(limits) {}

Result<> JsonLog::rename_legacy_text() {
  const std::string folder = path_.substr(0, path_.rfind('/'));
  TRYV(rename_legacy_log(folder));
  text_path_ = log_in(folder);
  return {};
}

std::vector<LogSegment> JsonLog::segments() const {
  std::vector<LogSegment> out;
  for (auto& [number, segment] : numbered_files(path_)) {
    segment.number = turns_ - number;
    out.push_back(std::move(segment));
  }
  std::ranges::reverse(out);
  if (exists(path_)) out.push_back({turns_, path_, false, true});
  return out;
}

std::optional<LogSegment> JsonLog::to_pack() const {
  if (limits_.compress)
    for (const auto& s : segments())
      if (!s.packed && !s.live) return s;
  return std::nullopt;
}

// Older files move up to the first number that is free: there is one where a crash has cut a turn short.
Result<> JsonLog::turn() {
  const auto files = numbered_files(path_);
  const auto name = [this](uint64_t number, bool packed) {
    return path_ + "." + std::to_string(number) + (packed ? ".gz" : "");
  };
  const auto most = static_cast<uint64_t>(limits_.max_files - 1);
  uint64_t free = 1;
  while (free < most && files.contains(free)) ++free;
  for (const auto& [number, file] : files) {
    if (file.packed) ::unlink(name(number, false).c_str());  // from before it was packed
    if (number > most || number == free) ::unlink(file.path.c_str());
  }
  for (; free > 1; --free) {
    const auto& file = files.at(free - 1);
    if (::rename(file.path.c_str(), name(free, file.packed).c_str()) != 0)
      return fail(sys_error(errno, "rename", file.path));
  }
  const int done = most == 0 ? ::unlink(path_.c_str()) : ::rename(path_.c_str(), name(1, false).c_str());
  if (done != 0 && errno != ENOENT) return fail(sys_error(errno, "rename", path_));
  ++turns_;
  return {};
}

// All of one length, so that it is overwritten as a whole.
Result<> JsonLog::note(const Place& place) {
  const Fd file(::open(place_path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", place_path_));
  const std::string text = fmt::format("{:020} {:020} {:020} {:020} {:020} {}\n", place.number, place.offset,
                                       place.given, place.size, place.cut, boot_);
  if (::pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size()))
    return fail(sys_error(errno, "write", place_path_));
  place_ = place;
  return {};
}

Result<> JsonLog::recall(int file) {
  const auto words = split(std::string(trim(read_file(place_path_, 4096).value_or(""))), ' ');
  std::vector<size_t> numbers;
  for (size_t i = 0; i < 5 && words.size() == 6; ++i)
    if (const auto n = parse_int(words[i]); n && *n >= 0) numbers.push_back(static_cast<size_t>(*n));
  Place place;
  if (numbers.size() == 5) place = {numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]};
  if (numbers.size() != 5 || words[5] != boot_) return go_on_by_time(file, place);
  place_ = place;
  return {};
}

// The machine itself went down: behind the last line that the JSON file has, or else where it was.
Result<> JsonLog::go_on_by_time(int file, Place place) {
  TRY(place.size, size_of(file));
  const size_t from = place.size - std::min(place.size, 2 * kLongestLine);
  const std::string end = read_at(file, from, place.size - from);
  const size_t last = end.rfind('\n');
  if (last == std::string::npos) {  // no line that is whole
    place.size = from;
    TRYV(shorten(file, from));
    return note(place);
  }
  place.size = from + last + 1;
  TRYV(shorten(file, place.size));
  const size_t before = last == 0 ? std::string::npos : end.rfind('\n', last - 1);
  const size_t begin = before == std::string::npos ? 0 : before + 1;
  const auto line = parse_json_line(std::string_view(end).substr(begin, last - begin));
  if (!line) return note(place);
  place.given = 0;
  place.cut = 0;
  for (const auto& segment : log_segments(text_path_)) {
    TRY(const Fd text, open_segment(segment));
    place.number = segment.number;
    const off_t data = ::lseek(text.get(), 0, SEEK_DATA);  // what was freed is not read
    TRY(place.offset, size_of(text.get()));
    if (data < 0 && errno == ENXIO) continue;
    place.offset = static_cast<size_t>(std::max<off_t>(data, 0));
    for (std::string block; !(block = read_at(text.get(), place.offset, kBatch)).empty();) {
      size_t at = std::min(block.find_first_not_of('\0'), block.size());
      for (size_t stop; (stop = block.find('\n', at)) != std::string::npos; at = stop + 1) {
        const auto next = parse_log_line(std::string_view(block).substr(at, stop - at));
        if (!next || next->time <= line->time) continue;
        place.offset += at;
        return note(place);
      }
      place.offset += at == 0 ? block.size() : at;
    }
  }
  return note(place);
}

// What a step has added that was cut short before it noted its place.
Result<> JsonLog::count_gained(int file) {
  TRY(const size_t size, size_of(file));
  Place place = *place_;
  if (size < place.size) {  // a new file; or somebody has emptied this one
    place.size = size;
    return note(place);
  }
  size_t whole = place.size;
  for (size_t at = place.size; at < size;) {
    const std::string block = read_at(file, at, kBatch);
    if (block.empty()) return fail(Code::kInternal, "failed to read " + path_);
    for (size_t end = 0; (end = block.find('\n', end)) != std::string::npos; ++end) {
      ++place.given;
      whole = at + end + 1;
    }
    at += block.size();
  }
  if (whole < size) TRYV(shorten(file, whole));
  place.size = whole;
  if (place != *place_) TRYV(note(place));  // before a turn, after which nothing could be counted
  return {};
}

Result<JsonLog::Next> JsonLog::step(const std::string& attributes, bool ended) {
  const auto all = log_segments(text_path_);
  if (all.empty()) return Next::kNothing;
  const Fd file(::open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", path_));
  if (!place_) TRYV(recall(file.get()));
  TRYV(count_gained(file.get()));
  if (all.size() > 1 && all.back().path == text_path_) return Next::kNumber;
  auto from = std::ranges::find_if(all, [this](const auto& s) { return s.number >= place_->number; });
  if (from == all.end()) from = all.begin();  // somebody has removed conmon's files
  TRY(const Fd text, open_segment(*from));
  TRY(const size_t size, size_of(text.get()));
  if (from->number != place_->number || size < place_->offset)
    TRYV(note({.number = from->number, .size = place_->size}));
  const bool last = std::next(from) == all.end();
  for (;;) {
    TRY(const Next next, move(*from, text.get(), file.get(), attributes, last, ended));
    if (next == Next::kMore && from->packed) continue;
    if (next != Next::kNothing || last) return next;
    TRYV(note({.number = std::next(from)->number, .size = place_->size}));
    ::unlink(from->path.c_str());
    return Next::kMore;
  }
}

Result<JsonLog::Next> JsonLog::move(const LogSegment& from, int text, int file, const std::string& attributes,
                                    bool last, bool ended) {
  TRY(Piece piece, read_piece(text, attributes, last, ended));
  TRY(const bool all, put(file, piece));
  if (!all) return Next::kTurn;
  rest_ = std::move(piece.rest);
  if (last) free_text(from, ended && piece.to_end);
  return piece.to_end ? Next::kNothing : Next::kMore;
}

Result<JsonLog::Piece> JsonLog::read_piece(int text, const std::string& attributes, bool last, bool ended) {
  const Place& place = *place_;
  const size_t batch =
      limits_.max_size_bytes > 0
          ? std::clamp(static_cast<size_t>(limits_.max_size_bytes) * 2, kSmallestBatch, kBatch)
          : kBatch;
  const size_t until_cut = place.cut > place.offset ? place.cut - place.offset : SIZE_MAX;
  const std::string block = read_at(text, place.offset, std::min(batch, until_cut));
  Piece out;
  out.to_end = block.size() < std::min(batch, until_cut);
  out.lines.reserve(block.size() + block.size() / 4);
  std::string* into = &out.lines;
  size_t known = place.given;
  Stamps stamps;
  using Joiner = LineJoiner<Stamp>;
  Joiner joiner(kFarBehind, [&](const Joiner::Line& line) {
    if (known > 0)
      --known;
    else
      put_json_line(*into, line.text, line.newline, line.stream, attributes, line.time.view());
  });
  size_t at = 0;
  for (size_t end; (end = block.find('\n', at)) != std::string::npos; at = end + 1) {
    const size_t offset = place.offset + at;
    const auto raw = split_log_line(std::string_view(block).substr(at, end - at));
    if (!raw) continue;
    const Stamp time = stamps.utc(raw->stamp);
    if (time.size > 0) joiner.add({raw->stream, time, raw->text, raw->whole}, offset);
  }
  if (at == 0 && (!out.to_end || !last)) at = block.size();  // nothing of conmon's
  const size_t reached = place.offset + at;
  out.next = place;
  if (last && ended && out.to_end && joiner.mark()) {
    out.next.cut = reached;
    TRYV(note(out.next));
  }
  if (reached == out.next.cut || (!last && out.to_end)) joiner.give_unfinished();
  const auto mark = joiner.mark().value_or(Joiner::Mark{reached, 0});
  out.next.offset = mark.at;
  out.next.given = mark.given + (out.to_end ? 0 : known);
  if (reached >= out.next.cut) out.next.cut = 0;
  into = &out.rest;
  joiner.give_unfinished();
  return out;
}

// False: the file has reached its size, and the rest is for the next one.
Result<bool> JsonLog::put(int file, Piece& piece) {
  size_t fits = piece.lines.size();
  const size_t size = place_->size;
  const auto most = static_cast<size_t>(limits_.max_size_bytes);
  if (most > 0 && size + fits > most) {
    const size_t room = most > size ? most - size : 0;
    const size_t end = room == 0 ? std::string::npos : piece.lines.rfind('\n', room - 1);
    fits = end == std::string::npos ? 0 : end + 1;
    if (size == 0 && fits == 0) fits = piece.lines.find('\n') + 1;  // longer than a whole file
  }
  if (auto written = write_all(file, std::string_view(piece.lines).substr(0, fits)); !written) {
    TRY(const size_t now, size_of(file));
    rest_ = piece.lines + piece.rest;
    if (now > size) rest_.erase(0, rest_.rfind('\n', now - size - 1) + 1);  // lines that found room
    return std::unexpected(written.error());
  }
  Place next = piece.next;
  if (fits < piece.lines.size()) {
    next = *place_;
    next.given +=
        static_cast<size_t>(std::ranges::count(std::string_view(piece.lines).substr(0, fits), '\n'));
  }
  next.size = size + fits;
  if (next != *place_) TRYV(note(next));
  return fits == piece.lines.size();
}

// Up to the place and not a byte more: conmon may be writing the next one.
void JsonLog::free_text(const LogSegment& from, bool all) {
  if (freed_number_ != from.number) freed_ = 0;
  freed_number_ = from.number;
  const size_t moved = place_->offset;
  if (from.packed || moved <= freed_ || (!all && moved < freed_ + kFreed)) return;
  const Fd file(::open(from.path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file)
    (void)::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(moved));
  freed_ = moved;
}

// What there is of conmon's text now.
JsonLog::TextEnd JsonLog::text_end() const {
  const auto all = log_segments(text_path_);
  struct stat s{};
  if (all.empty() || ::stat(all.back().path.c_str(), &s) != 0) return {};
  return {all.back().number, static_cast<size_t>(s.st_size)};
}

bool JsonLog::has_moved(const TextEnd& end) const {
  return place_ &&
         (place_->number > end.number || (place_->number == end.number && place_->offset >= end.offset));
}

}  // namespace panal
