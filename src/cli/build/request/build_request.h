// What `panal build` is asked for, as BuildKit's protocol has it.
#pragma once
#include "base/archive_magic.h"
#include "cli/build/session/session_server.h"
#include "cli/build/session/ssh_key_agent.h"
#include "cli/command/session.h"
#include "kit.pb.h"

namespace panal::cli {

struct BuildRequest {
  explicit BuildRequest(const Config& config) : resources{.config = config} {}
  ~BuildRequest();
  BuildRequest(BuildRequest&&) = default;

  kit::SolveRequest solve_request;  // but for the names of the build and its session
  SessionResources resources;
  std::string dockerfile;                         // as the user knows it
  std::vector<std::string> temp_dirs;             // folders that go with the wish
  std::vector<SshKeyAgent> ssh_agents;            // for --ssh with key files
  std::map<std::string, std::string> cache_tags;  // of folders that get the steps

  void set_attribute(const std::string& name, const std::string& value) {
    (*solve_request.mutable_attributes())[name] = value;
  }
  bool is_subrequest() const { return solve_request.attributes().contains("requestid"); }
};

Result<BuildRequest> make_build_request(const Session& session);

/// The folder or address, and the Dockerfile.
Result<> add_context(const Session& session, BuildRequest& build);
/// --output, --push, --tag, --cache-to, --cache-from.
Result<> add_outputs(const Args& args, BuildRequest& build);
/// "type=local,dest=x" with names in small letters.
Result<std::map<std::string, std::string>> parse_attributes(const std::string& text);
/// Of a context: anything but a folder of this machine.
bool is_remote_context(const std::string& location);
/// A folder that goes with the wish.
Result<std::string> make_temp_dir(BuildRequest& build);
/// Up to so many bytes of stdin.
std::string read_stdin_prefix(size_t bytes);

}  // namespace panal::cli
