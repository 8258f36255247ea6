// Computes every path of a copy's layer before any content is read. A later source replaces an earlier one,
// but only an archive may replace a directory with a file or the reverse.
//
// Symlinks of the base are followed in the destination and in the paths of archive entries, as a chrooted
// process would follow them. Symlinks that the copy itself adds are followed only if they stay inside the
// destination.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "unpack/copy/sources.h"

struct archive_entry;

namespace panal {

struct CopyItem {
  // kBase is a parent directory that the base already has, and kCreated is one that the copy creates.
  // kBaseHardLink is a file of the base that is repeated in the layer, because an archive links to it.
  enum class Origin { kBase, kBaseHardLink, kCreated, kTree, kHeredoc, kArchive };
  Origin origin = Origin::kCreated;
  size_t source = 0;  // the index of the tree, here-document or archive
  std::string path;   // in the tree (kTree) or in the base (kBaseHardLink)
  int64_t entry = 0;  // for kArchive; items of the same entry are hard links
  mode_t kind = S_IFDIR;
  std::string link;           // the target of a symlink
  bool base_visible = false;  // the base's content of this directory is still visible
  bool has_mode = false;      // --chmod applies to this created directory
};

class CopyPlan {
 public:
  // `base` is a descriptor of the root file system. If it is negative, the plan ignores the destination and
  // serves only to compute a digest. `trees` must outlive the plan.
  static Result<CopyPlan> make(const CopyJob& job, const std::vector<Fd>& trees, int base);
  Result<> add(const ResolvedSource& source);
  // Returns the items by relative path. Each directory precedes its content.
  const std::map<std::string, CopyItem>& items() const { return items_; }
  struct Archive {
    Fd file;
    std::string name;
  };
  const std::vector<Archive>& archives() const { return archives_; }
  bool changes_nothing() const;

 private:
  struct Existing {
    mode_t kind = 0;  // 0 if the path does not exist
    bool base_visible = false;
  };
  CopyPlan(const std::vector<Fd>& trees, int base) : trees_(trees), base_(base) {}
  Result<Existing> find_existing(const std::string& path) const;
  bool is_base_visible_in(const std::string& dir) const;
  std::optional<std::string> read_link(const std::string& path, bool& via_planned_link) const;
  Result<> add_parent_dirs(const std::string& path);
  Result<> add_destination();
  Result<> add_item(const std::string& path, CopyItem item);
  Result<> add_node(const ResolvedSource& source, const CopyNode& node, const std::string& path);
  Result<> add_archive(const ResolvedSource& source);
  Result<> add_entry(archive_entry* entry, int64_t number);
  Result<std::string> entry_path(const std::string& name) const;
  Result<> add_hard_link(const std::string& path, const std::string& target);

  const std::vector<Fd>& trees_;
  int base_;
  std::string destination_;  // resolved, without leading or trailing slashes
  bool is_dir_ = false;      // the destination is or must be a directory
  std::map<std::string, CopyItem> items_;
  std::vector<Archive> archives_;
};

}  // namespace panal
