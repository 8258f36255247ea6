// The scopes of ARG. BuildArguments holds the client's --build-arg values and the global arguments, which
// FROM can use and a stage can import with ARG. StageArguments holds those that one stage has declared, and
// combines them with its environment.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "dockerfile/expand.h"
#include "dockerfile/parse.h"
#include "image/index.h"

namespace panal {

// An argument that was named without a value is nullopt.
using ArgumentValues = std::map<std::string, std::optional<std::string>>;

class BuildArguments {
 public:
  explicit BuildArguments(ArgumentValues provided) : provided_(std::move(provided)) {}

  // Evaluates the platform arguments, the ARGs before the first FROM and SOURCE_DATE_EPOCH. `target` is the
  // value of --target.
  Result<> resolve_globals(const Dockerfile& file, const ImagePlatform& platform, const std::string& target);

  const ArgumentValues& all_provided() const { return provided_; }
  std::optional<std::string> provided(const std::string& name) const;
  Variables globals() const { return variables_from(globals_); }
  std::optional<int64_t> source_date_epoch() const { return source_date_epoch_; }

  void mark_declared(const std::string& name) { declared_.insert(name); }
  // Returns the --build-arg names that no ARG has declared.
  std::vector<std::string> unused() const;

 private:
  ArgumentValues provided_;
  std::map<std::string, std::string> globals_;
  std::set<std::string> declared_;
  std::optional<int64_t> source_date_epoch_;
};

// In the methods below, `env` is the environment of the stage's image, as NAME=value entries.
class StageArguments {
 public:
  // In the classic builder, ENV always takes precedence over ARG. In BuildKit, the later instruction does.
  enum class Dialect { kClassic, kBuildKit };

  StageArguments(BuildArguments& build, Dialect dialect) : build_(&build), dialect_(dialect) {}

  // Returns the value that $name expands to in this stage, from ENV or ARG, or nullopt if it is not set.
  std::optional<std::string> lookup(const std::string& name, const std::vector<std::string>& env) const;
  // Applies an ARG instruction.
  Result<> declare(const Instruction& instruction, char escape, const std::vector<std::string>& env);
  // Records that ENV has set the variable, which then takes precedence over an earlier ARG.
  void on_env_assigned(const std::string& name) { overriding_env_.erase(name); }

  // Returns the arguments that RUN sees, as NAME=value. They are part of its cache key.
  std::vector<std::string> run_environment(const std::vector<std::string>& env) const;
  // Returns the proxy variables for RUN. They need no ARG and are not recorded in the image.
  std::vector<std::string> proxy_environment() const;

 private:
  BuildArguments* build_;
  Dialect dialect_;
  ArgumentValues values_;
  std::set<std::string> overriding_env_;  // the ARGs that take precedence over ENV; only in BuildKit
};

}  // namespace panal
