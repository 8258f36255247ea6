// Translates the flags of `panal build` into a BuildKit solve request and the resources that the session
// offers. A BuildRequest owns the temporary directories and SSH agents that the build needs.
#pragma once
#include "base/archive_magic.h"
#include "buildkit.pb.h"
#include "cli/build/session/session_server.h"
#include "cli/build/session/ssh_key_agent.h"
#include "cli/command/session.h"

namespace panal::cli {

struct BuildRequest {
  explicit BuildRequest(const client::Config& config) : resources{.config = config} {}
  ~BuildRequest();
  BuildRequest(BuildRequest&&) = default;

  buildkit::SolveRequest solve_request;  // run_build() adds the build and session IDs.
  SessionResources resources;
  std::string dockerfile;                         // the path to show to the user
  std::vector<std::string> temp_dirs;             // removed by the destructor
  std::vector<SshKeyAgent> ssh_agents;            // for --ssh with key files
  std::map<std::string, std::string> cache_tags;  // the tag of each local cache export, by directory

  void set_attribute(const std::string& name, const std::string& value) {
    (*solve_request.mutable_attributes())[name] = value;
  }
  bool is_subrequest() const { return solve_request.attributes().contains("requestid"); }
};

Result<BuildRequest> make_build_request(const Session& session);

// Adds the build context and the Dockerfile.
Result<> add_context(const Session& session, BuildRequest& build);
// Applies --output, --push, --load, --tag, --annotation, --cache-to and --cache-from.
Result<> add_outputs(const Args& args, BuildRequest& build);
// Parses a list such as "type=local,dest=x". The keys are converted to lower case.
Result<std::map<std::string, std::string>> parse_attributes(const std::string& text);
// Reports whether a build context is a URL or a Git repository.
bool is_remote_context(const std::string& location);
// Creates a directory that is removed together with the request.
Result<std::string> make_temp_dir(BuildRequest& build);
// Consumes up to `bytes` bytes of stdin, so that the caller can distinguish an archive from a Dockerfile.
std::string read_stdin_prefix(size_t bytes);

}  // namespace panal::cli
