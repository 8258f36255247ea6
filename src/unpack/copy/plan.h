// What a copy makes of the root file system below it: every path that its layer holds, before a byte is read.
// What comes later wins; a folder does not become a file, nor a file a folder, but by an archive.
//
// Symlinks of the root are followed in the destination and in the paths of archives' entries, as a process
// with this root would follow them; links that an archive brings itself, only as far as they stay inside the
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
  enum class Origin { kBase, kBaseHardLink, kCreated, kTree, kHeredoc, kArchive };
  Origin origin = Origin::kCreated;
  size_t source = 0;  // which tree, text or archive
  std::string path;   // kTree: in there; kBaseHardLink: of the root's file that has this name, too
  int64_t entry = 0;  // kArchive: which one of its entries; several items of one are hard links
  mode_t kind = S_IFDIR;
  std::string link;           // where a symlink leads
  bool base_visible = false;  // a folder: what the root has in it is still there
  bool has_mode = false;      // a folder that is made: `mode` is meant for it
};

class CopyPlan {
 public:
  /// `base` < 0: an empty root file system. The trees and archives must stay open.
  static Result<CopyPlan> make(const CopyJob& job, const std::vector<Fd>& trees, int base);
  Result<> add(const ResolvedSource& source);
  /// By path, without leading slash; a folder comes before what is in it.
  const std::map<std::string, CopyItem>& items() const { return items_; }
  struct Archive {
    Fd file;
    std::string name;
  };
  const std::vector<Archive>& archives() const { return archives_; }
  bool changes_nothing() const;

 private:
  struct Existing {
    mode_t kind = 0;  // 0: nothing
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
  std::string destination_;  // without links and slashes at its ends
  bool is_dir_ = false;      // the destination is one, or is said to be
  std::map<std::string, CopyItem> items_;
  std::vector<Archive> archives_;
};

}  // namespace panal
