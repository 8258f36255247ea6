#include "build/buildkit/history.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "build/buildkit/progress.h"

namespace panal {

static constexpr size_t kMostBuilds = 50;        // as many as the client lists
static constexpr int64_t kOldest = 48 * 3600;    // seconds
static constexpr size_t kMostRecord = 16 << 20;  // bytes: build arguments are as long as a command line
static constexpr size_t kMostTold = 64 << 20;

// References are the client's words: no name of a file.
std::string KitHistory::path(const std::string& ref) const { return dir_ + "/" + hex(ref.substr(0, 64)); }

const std::map<std::string, kit::BuildRecord>& KitHistory::all() {
  if (std::exchange(loaded_, true)) return records_;
  for (const auto& name : list_dir(dir_)) {
    if (name.contains('.')) continue;
    kit::BuildRecord record;
    const auto text = read_file(dir_ + "/" + name, kMostRecord);
    if (!text || !record.ParseFromString(*text)) continue;
    const std::string ref = record.ref();
    records_.emplace(ref, std::move(record));
  }
  return records_;
}

void KitHistory::begun(kit::BuildRecord record) {
  (void)all();
  const std::string ref = record.ref();
  records_[ref] = std::move(record);
  changed_.notify(loop_);
}

void KitHistory::drop(const std::string& ref) {
  (void)::unlink(path(ref).c_str());
  (void)::unlink((path(ref) + ".told").c_str());
  records_.erase(ref);
}

void KitHistory::drop_old() {
  std::vector<std::pair<int64_t, std::string>> by_age;
  for (const auto& [ref, record] : records_)
    if (record.has_completed() && !record.pinned()) by_age.emplace_back(-record.completed().seconds(), ref);
  std::ranges::sort(by_age);
  const int64_t now = kit_time(loop_.wall_now()).seconds();
  for (size_t i = 0; i < by_age.size(); ++i)
    if (i >= kMostBuilds || now + by_age[i].first > kOldest) drop(by_age[i].second);
}

Task<Result<>> KitHistory::store(kit::BuildRecord record, std::vector<std::string> told) {
  const std::string file = path(record.ref());
  const auto work = [&]() -> Result<> {
    TRYV(make_dirs(dir_, 0700));
    kit::Pieces pieces;
    for (auto& piece : told) pieces.add_pieces(std::move(piece));
    if (!told.empty()) TRYV(write_file(file + ".told", pieces.SerializeAsString()));
    TRYV(write_file(file + ".new", record.SerializeAsString()));
    if (::rename((file + ".new").c_str(), file.c_str()) != 0) return fail(sys_error(errno, "rename", file));
    return {};
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

Task<void> KitHistory::ended(kit::BuildRecord record, std::vector<std::string> told) {
  record.set_pinned(records_[record.ref()].pinned());
  records_[record.ref()] = record;
  changed_.notify(loop_);
  if (const auto kept = co_await store(std::move(record), std::move(told)); !kept)
    log::warn("msg=\"failed to save the build history record\" error=\"{}\"", kept.error().message);
  drop_old();
}

static std::unexpected<Error> no_such(const std::string& ref) {
  return fail(Code::kNotFound, "build record " + ref.substr(0, 64) + " not found");
}

Task<Result<std::vector<std::string>>> KitHistory::told(std::string ref) {
  if (!all().contains(ref)) co_return no_such(ref);
  const auto work = [file = path(ref) + ".told"] { return read_file(file, kMostTold); };
  const auto text = co_await blocking(loop_, work, Lane::kLong);
  kit::Pieces pieces;
  if (!text || !pieces.ParseFromString(*text)) co_return no_such(ref);
  co_return std::vector<std::string>(pieces.pieces().begin(), pieces.pieces().end());
}

Task<Result<>> KitHistory::pin(std::string ref, bool pinned) {
  const auto it = all().find(ref);
  if (it == all().end()) co_return no_such(ref);
  kit::BuildRecord record = it->second;
  record.set_pinned(pinned);
  record.set_generation(record.generation() + 1);
  records_[ref] = record;
  changed_.notify(loop_);
  if (!record.has_completed()) co_return Result<>{};  // it is written when it ends
  co_return co_await store(std::move(record), {});
}

Task<Result<>> KitHistory::remove(std::string ref) {
  const auto it = all().find(ref);
  if (it == all().end()) co_return no_such(ref);
  if (!it->second.has_completed()) co_return fail(Code::kConflict, "build " + ref + " is still running");
  drop(ref);
  changed_.notify(loop_);
  co_return Result<>{};
}

}  // namespace panal
