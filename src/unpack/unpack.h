// Declares the commands of panal-unpack, their limits and the sandbox that they enter. main.cc describes each
// command.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"
#include "image/tree_job.h"

namespace panal {

constexpr int64_t kMaxLayerBytes = 256LL << 30;  // unpacked bytes of one layer
constexpr int64_t kMaxEntries = 10'000'000;      // entries in one archive
constexpr int64_t kMaxExpansion = 2000;          // the compression ratio; see entry_content.h
constexpr int64_t kUncheckedExpansionBytes = 64 << 20;
constexpr int64_t kMaxArchiveFiles = 200'000;  // files in an image archive
constexpr int kMaxDepth = 2048;                // a path cannot hold more components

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

// Selects which extended attributes the sandboxed process may access.
enum class XattrAccess { kUser, kTrusted };  // kTrusted includes those of overlayfs
// Confines the process to `tree.root` with its binds, or to an empty tmpfs if there is no root. Afterwards it
// has its own mount namespace without devices and set-ID programs, no network, few capabilities and no system
// call that could escape.
Result<> enter_sandbox(const TreeJob& tree, XattrAccess xattr_access = XattrAccess::kUser);
// Like enter_sandbox(), but keeps the host's network. The root is the empty directory `dir` plus the files
// for name resolution.
Result<> enter_network_sandbox(const std::string& dir);

}  // namespace panal
