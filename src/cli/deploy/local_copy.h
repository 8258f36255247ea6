// Lists the files of a project on the machine that deploys it from elsewhere.
#pragma once
#include "cli/deploy/checkout.h"
#include "project/model/messages.h"

namespace panal::deploy {

// Fills in the source's commit, and compares it with that of the current release.
void describe_checkout(project::Source& source, const HomeRelease& current);

class LocalCopy {
 public:
  // It has the files that Git tracks, or without Git all those in the project's directory.
  static Result<LocalCopy> read(const compose::ProjectLocation& location);
  static Result<LocalCopy> read(const compose::ProjectLocation& location, const Checkout& checkout);

  const project::Tree& tree() const { return tree_; }
  // Adds the content of these files to the tree, and returns those that are too much for that. Fails for one
  // that it has not listed, and past the size limit.
  Result<std::vector<std::string>> add_contents(const std::vector<std::string>& paths,
                                                size_t max_inline_bytes);
  // Writes the files in the format of an upload.
  Result<> write_contents(const std::vector<std::string>& paths, int fd) const;
  // Returns a warning for each file that the home has loaded in another version, and that Git does not track.
  std::vector<std::string> list_untracked_changes(const std::string& directory,
                                                  const project::Release& release) const;

 private:
  Result<> list_tracked_files(const compose::ProjectLocation& location);
  Result<> list_all_files(const compose::ProjectLocation& location);
  Result<> add_file(const std::string& path);
  Result<> add_compose_files(const compose::ProjectLocation& location);

  std::string root_;
  project::Tree tree_;
  std::set<std::string> counted_;  // the digests in `sent_bytes_`
  size_t sent_bytes_ = 0, inline_bytes_ = 0;
};

}  // namespace panal::deploy
