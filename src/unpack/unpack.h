// The verbs of panal-unpack and its limits.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"
#include "image/tree_job.h"

namespace panal {

constexpr int64_t kMaxLayerBytes = 256LL << 30;  // unpacked bytes of one layer
constexpr int64_t kMaxEntries = 10'000'000;      // entries of one archive
constexpr int64_t kMaxExpansion = 2000;  // unpacked : packed, above kUncheckedExpansionBytes; see content.h
constexpr int64_t kUncheckedExpansionBytes = 64 << 20;
constexpr int64_t kMaxArchiveFiles = 200'000;  // files of an image archive: three for each layer and more
constexpr int kMaxDepth = 2048;                // folders in folders: a path has no room for more

Result<> extract_image_archive(const std::string& dir);
Result<> save_blob(const std::string& file);
Result<> unpack_layer(const std::string& blob, const std::string& digest, const std::string& dir);
Result<> store_layer(const std::string& blob, const std::string& dir);
Result<> write_image_archive(const std::string& dir);
Result<> stat_path(const TreeJob& job, const std::string& path);
Result<> get_path(const TreeJob& job, const std::string& path);
Result<> put_path(const TreeJob& job, const std::string& path);
Result<> export_root(const TreeJob& job);
Result<> archive_upper_dir(const TreeJob& job);
Result<> print_changes(const TreeJob& job);
Result<> digest_sources(const TreeJob& job);
Result<> copy_sources(const TreeJob& job);
Result<> populate_volume(const std::string& root, const std::string& path, const std::string& volume);
Result<> fetch();

/// Drops everything this process does not need any more. From here on `tree.root` (or an empty root in
/// memory, when there is none), with its binds in place, is all it can see: a mount namespace of its own
/// without devices and set-user-ids, no network, few capabilities, and no system call that leads out.
enum class XattrAccess { kUser, kTrusted };  // kTrusted: overlayfs' own extended attributes are wanted
Result<> enter_sandbox(const TreeJob& tree, XattrAccess xattr_access = XattrAccess::kUser);
/// The same for a process that speaks to the network through descriptors and sees of files only how names are
/// resolved. `dir` is empty.
Result<> enter_network_sandbox(const std::string& dir);

}  // namespace panal
