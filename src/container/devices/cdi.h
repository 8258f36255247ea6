// Parses Container Device Interface specs (CDI 1.1), in which device vendors list the nodes, variables,
// mounts and hooks that a device needs. These functions do no I/O: engine/containers/host_devices reads the
// files and the host's device nodes.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct CdiNode {
  // An empty `host_path` means `path`. `type` is b, c, u, p, or empty for the type on the host.
  std::string path, host_path, type;
  int64_t major = 0, minor = 0;
  std::string permissions;  // empty means "rwm"; may be "none"
  std::optional<uint32_t> mode, uid, gid;
};
struct OciMount {
  std::string source, target, type;
  std::vector<std::string> options;
};
struct OciHook {
  std::string stage, path;  // a stage such as prestart or createRuntime
  std::vector<std::string> args, env;
  std::optional<int> timeout_seconds;
};
// Additions to a container's OCI configuration.
struct OciEdits {
  std::vector<std::string> env;
  std::vector<CdiNode> nodes;
  std::vector<OciMount> mounts;
  std::vector<OciHook> hooks;
  std::vector<uint32_t> gids;
  // Names a field of the spec that Panal does not support. A device with one is not offered to services, and
  // a request for it fails.
  std::string unsupported_field;
  void append(const OciEdits& other);
};

struct CdiSpec {
  std::string file;
  int priority = 0;  // of its directory; the highest wins a conflict
  std::string kind;  // "vendor.com/class"
  OciEdits edits;    // applied if any of its devices is used
  std::map<std::string, OciEdits> devices;
};
// Parses one spec file in JSON or YAML.
Result<CdiSpec> parse_cdi(const std::string& text);

struct CdiDevices {
  std::vector<CdiSpec> specs;
  std::map<std::string, std::vector<std::string>> errors;  // by file

  // Parses the content of a spec file. A read or parse error is recorded in `errors`.
  void add(const std::string& file, int priority, const Result<std::string>& text);
  // Returns the spec of each qualified name ("vendor.com/class=name"). A name that two files of the same
  // priority define is omitted and reported in `conflicts` for both.
  std::map<std::string, const CdiSpec*> by_name(
      std::map<std::string, std::vector<std::string>>* conflicts = nullptr) const;
  // Merges the edits of the devices with these qualified names. Fails if a name is unknown or ambiguous, or
  // if the edits use an unsupported field.
  Result<OciEdits> edits(const std::vector<std::string>& names) const;
};

}  // namespace panal
