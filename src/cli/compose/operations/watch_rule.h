// One entry of a service's `develop.watch` list. It finds the local files that have changed, and never
// contacts the daemon.
#pragma once
#include <filesystem>
#include <map>
#include <set>

#include "compose/project.h"
#include "dockerfile/ignore.h"

namespace panal::compose {

// The paths are relative to the rule's path, which is itself the empty string. A path that has changed its
// type, such as from a link to a directory, is in both sets.
struct FileChanges {
  std::set<std::string> removed = {};
  std::set<std::string> updated = {};

  bool empty() const { return removed.empty() && updated.empty(); }
};

class WatchRule {
 public:
  // Fails if the rule lacks something that its action needs.
  static Result<> validate(const YamlEntry& service, const YamlNode& rule);
  // Records the current state of the files. `rule` must outlive the result.
  static Result<WatchRule> create(const YamlEntry& service, const YamlNode& rule);

  const std::string& service() const { return service_; }
  bool rebuilds() const { return action() == "rebuild"; }
  bool syncs() const { return action().starts_with("sync"); }
  bool restarts() const { return action().ends_with("restart"); }
  // Returns the command of a `sync+exec` rule, or null.
  const YamlNode* hook() const { return action() == "sync+exec" ? rule_.find("exec") : nullptr; }
  bool has_initial_sync() const;

  // Returns the changes since the last call.
  FileChanges poll_changes();
  std::set<std::string> all_files() const;
  bool has_file(const std::string& path) const { return stamps_.contains(path); }
  // These return the local path and the path in the container.
  std::string source_of(const std::string& path) const;
  std::string target_of(const std::string& path) const;

 private:
  // Selects the files that the rule watches.
  struct Filter {
    PathPatterns ignored;       // relative to the rule's path
    PathPatterns included;      // empty includes everything
    std::string context;        // the build context, or empty
    PathPatterns dockerignore;  // relative to the build context
  };
  // A directory has the same stamp for as long as it exists.
  struct Stamp {
    uint32_t type = 0;  // the S_IFMT bits of the mode
    int64_t modified_ns = 0;
    int64_t size_bytes = 0;

    bool operator==(const Stamp&) const = default;
  };
  using Stamps = std::map<std::string, Stamp>;

  WatchRule(std::string service, const YamlNode& rule, Filter filter)
      : service_(std::move(service)), rule_(rule), filter_(std::move(filter)), stamps_(scan()) {}

  std::string action() const { return rule_.text_of("action"); }
  Stamps scan() const;
  std::string path_in_context(const std::filesystem::path& full_path) const;
  bool is_excluded(const std::string& path, const std::filesystem::path& full_path) const;

  std::string service_;
  const YamlNode& rule_;
  Filter filter_;
  Stamps stamps_;
};

}  // namespace panal::compose
