#include "recovery/node/copy_comparison.h"

#include <charconv>

#include "base/json_path.h"
#include "recovery/node/inventory.h"

namespace panal {
namespace {

constexpr size_t kMaxListingLineBytes = 64 << 10, kArchiveBlockBytes = 512;

Result<> add_listed_entry(std::string_view line, ContentComparison& comparison) {
  TRY(const Json node, parse_json(line));
  const std::string type = string_at(node, {"type"}), path = string_at(node, {"path"});
  if ((type != "file" && type != "dir") || !path.starts_with(kResticDataDir)) return {};
  return comparison.add_copied({path.substr(std::string_view(kResticDataDir).size()), type == "dir",
                                int_at(node, {"size"}),
                                parse_rfc3339(string_at(node, {"mtime"})).value_or(WallTime{})});
}

Task<Result<>> list_copy(Repository& repository, std::string snapshot, ContentComparison& comparison) {
  std::string pending;
  const Sink add_lines = [&](std::string_view data) -> Task<Result<>> {
    pending += data;
    size_t start = 0;
    for (size_t end = 0; (end = pending.find('\n', start)) != std::string::npos; start = end + 1)
      CO_TRYV(add_listed_entry(std::string_view(pending).substr(start, end - start), comparison));
    pending.erase(0, start);
    if (pending.size() > kMaxListingLineBytes)
      co_return fail(Code::kTooLarge, "restic lists too long a path");
    co_return Result<>{};
  };
  co_return co_await repository.run({.args = {"ls", "--no-lock", "--json", std::move(snapshot)}}, add_lines);
}

// Passes on the regular files of the tar archive that `restic dump` writes in the order of its listing.
class ArchiveSampler {
 public:
  explicit ArchiveSampler(ContentComparison& comparison) : comparison_(comparison) {}

  // Returns whether the comparison wants more.
  bool append(std::string_view data) {
    while (!data.empty()) {
      if (content_bytes_ > 0) {
        if (!comparison_.sample(take(data, content_bytes_))) return false;
      } else if (skipped_bytes_ > 0) {
        take(data, skipped_bytes_);
      } else {
        size_t missing_bytes = kArchiveBlockBytes - header_.size();
        header_ += take(data, missing_bytes);
        if (missing_bytes == 0 && !begin_member(std::exchange(header_, {}))) return false;
      }
    }
    return true;
  }

 private:
  static std::string_view take(std::string_view& data, size_t& count) {
    const std::string_view taken = data.substr(0, count);
    data.remove_prefix(taken.size());
    count -= taken.size();
    return taken;
  }

  bool begin_member(const std::string& header) {
    constexpr size_t kSizeOffset = 124, kSizeLength = 11, kTypeOffset = 156;
    size_t size_bytes = 0;
    std::from_chars(&header[kSizeOffset], &header[kSizeOffset + kSizeLength], size_bytes, /*base=*/8);
    const bool is_regular = header[kTypeOffset] == '0';
    content_bytes_ = is_regular ? size_bytes : 0;
    skipped_bytes_ =
        (size_bytes + kArchiveBlockBytes - 1) / kArchiveBlockBytes * kArchiveBlockBytes - content_bytes_;
    return !is_regular || comparison_.begin_sample(static_cast<int64_t>(size_bytes));
  }

  ContentComparison& comparison_;
  std::string header_;
  size_t content_bytes_ = 0, skipped_bytes_ = 0;
};

Task<Result<>> sample_copy(Repository& repository, BackupItem item, ContentComparison& comparison) {
  ArchiveSampler archive(comparison);
  bool wants_more = !item.is_file || comparison.begin_sample(item.copy.size_bytes);
  const Sink sample = [&](std::string_view data) -> Task<Result<>> {
    wants_more = wants_more && (item.is_file ? comparison.sample(data) : archive.append(data));
    if (!wants_more) co_return fail(Code::kCancelled, "the sample is complete");
    co_return Result<>{};
  };
  const auto dumped = co_await repository.dump(item.copy.snapshot, kResticDataDir, sample);
  co_return wants_more ? dumped : Result<>{};
}

}  // namespace

Task<Result<bool>> has_data_of_copy(const BackupEngine& engine, BackupItem item,
                                    ContentComparison::Origin origin, Repository& repository) {
  CO_TRY(const FoundData found, co_await find_data(engine, item));
  CO_TRYV(co_await repository.find({item.copy.snapshot}));
  // The thread that reads a share may outlive this coroutine.
  const auto comparison = std::make_shared<ContentComparison>();
  CO_TRYV(co_await list_copy(repository, item.copy.snapshot, *comparison));
  CO_TRYV(co_await sample_copy(repository, item, *comparison));
  const auto compare = [&engine, comparison, origin,
                        root = found.path.real_path](HostFiles&) -> Result<bool> {
    TRYV(engine.read_tree(root, *comparison));
    return !comparison->is_data_gone(origin);
  };
  co_return co_await engine.restic.shares.access_all({UserPath::tree(found.path.real_path)}, compare);
}

}  // namespace panal
