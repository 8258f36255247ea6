// Which containers a command is about.
#pragma once
#include "cli/compose/operations/lifecycle.h"

namespace panal::compose {

/// A project as its files say; or, with -p alone and no file, as the engine knows it.
struct Known {
  Project project;
  bool has_files = true;
  std::vector<Container> containers;
};
Result<Known> known_project(Call& call);

enum class Dependencies { kLeftOut, kIncluded };
/// Services of a project in the order of what depends on what: those that are named, all without names.
Result<std::vector<std::string>> named_services(const Project& project, const std::vector<std::string>& names,
                                                Dependencies dependencies);

/// Those of the services that are named, all without names; none of `run`.
Result<std::vector<Container>> chosen(Call& call, const Known& known);
/// One of a service: --index, or the lowest number that runs.
Result<Container> one_of(Call& call, const Known& known, const std::string& service);

}  // namespace panal::compose
