// A copy of a repository that exists only for one deployment. No container may mount it, and no hook runs
// to decrypt its files.
#pragma once
#include <set>

#include "project/model/services.h"

namespace panal::deploy {

class Checkout {
 public:
  Checkout(std::string root, std::string url, std::string commit, int64_t time)
      : root(std::move(root)), url(std::move(url)), commit(std::move(commit)), time(time) {}

  // Each finds the inputs of the project in `directory`, and fails for one that cannot be used. The first is
  // for a project that its home has loaded.
  Result<> examine(const std::string& directory, const project::Release& content);
  Result<> examine(const compose::LoadOptions& options);
  // Fails for what a project without a home would lack on the nodes.
  Result<> check_swarm_part(const compose::Project& whole, const compose::Project& part) const;

  // The paths below the root whose change may change the project. Some may not exist.
  std::vector<std::string> inputs() const { return {inputs_.begin(), inputs_.end()}; }

  // Whether the last project that it has examined has loaded.
  bool has_all_inputs() const { return has_all_inputs_; }

  // Whether the loader has found the file, in the checkout or at the home.
  bool has_loaded(const std::string& path) const { return loaded_.contains(path); }

  const std::string root, url, commit;
  const int64_t time;  // of the commit, in Unix seconds

 private:
  // `locate` maps a path of the loader to one in the checkout, or to an empty string.
  Result<> examine(const compose::LoadOptions& options, const compose::ReadFile& read,
                   const std::function<std::string(const std::string&)>& locate);

  std::set<std::string> inputs_, loaded_;
  bool has_all_inputs_ = false;
};

}  // namespace panal::deploy
