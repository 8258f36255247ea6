// Lists the files of a project on the machine that deploys it from elsewhere.
#pragma once
#include "cli/deploy/checkout.h"
#include "cli/home/messages.h"

namespace panal::deploy {

// Fills in the request's commit, and compares it with that of the current release.
void describe_checkout(home::PrepareRequest& request);

class LocalCopy {
 public:
  // It has the files that Git tracks, or without Git all those in the project's directory.
  static Result<LocalCopy> read(const compose::ProjectLocation& location);
  static Result<LocalCopy> read(const compose::ProjectLocation& location, const Checkout& checkout,
                                const HomeRelease& current);

  const home::Upload& upload() const { return upload_; }
  // Adds the content of these files. Fails for one that it has not listed, and past the size limit.
  Result<> add_contents(const std::vector<std::string>& paths);

 private:
  Result<> list_tracked_files(const compose::ProjectLocation& location);
  Result<> list_all_files(const compose::ProjectLocation& location);
  Result<> add_file(const std::string& path);
  Result<> add_compose_files(const compose::ProjectLocation& location);

  std::string root_;
  home::Upload upload_;
  size_t content_bytes_ = 0;
};

}  // namespace panal::deploy
