// Applies the changes of a `sync` rule to containers.
//
// A bind mount makes a path in the container a file of the host, possibly the watched file itself. A sync
// therefore writes and deletes through a bind mount only if the rule's target is in that mount, and the
// mount's source neither contains the watched path nor is inside it.
#pragma once
#include "cli/compose/operations/containers.h"
#include "cli/compose/operations/watch_rule.h"

namespace panal::compose {

class FileSync {
 public:
  FileSync(const Context& ctx, const WatchRule& rule) : ctx_(ctx), rule_(rule) {}

  // Deletes and copies files, and warns once about each bind mount that it leaves alone. Only a running
  // container can delete files, so the deletions for any other are postponed until a later call. Returns the
  // number of changes that it has applied.
  Result<size_t> apply(const ProjectContainer& container, const FileChanges& changes);

  bool has_postponed_deletions() const { return !postponed_.empty(); }
  // Applies the postponed deletions to those of the service's `containers` that are running now.
  Result<> apply_postponed_deletions(const std::vector<ProjectContainer>& containers);

 private:
  const Context& ctx_;
  const WatchRule& rule_;
  std::map<std::string, std::set<std::string>> postponed_;  // the deleted paths, by container ID
  std::set<std::string> reported_mounts_;                   // by destination
};

}  // namespace panal::compose
