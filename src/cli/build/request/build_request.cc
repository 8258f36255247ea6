#include "cli/build/request/build_request.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/session/content_store.h"
#include "cli/options/key_values.h"
#include "cli/options/runtime.h"

namespace panal::cli {

namespace {

using Attributes = std::map<std::string, std::string>;

// Returns the value of the first of `names` that is present, or an empty string.
std::string find_attribute(const Attributes& attributes, std::initializer_list<const char*> names) {
  for (const char* name : names)
    if (const auto found = attributes.find(name); found != attributes.end()) return found->second;
  return "";
}

// Adds the proxy variables of config.json, --build-arg and --label. A build argument without a value takes it
// from the environment. If the variable is unset, the Dockerfile's default applies.
void add_build_args(const Session& session, BuildRequest& build) {
  for (const auto& [name, value] : client::proxy_variables(session.config, session.client.address().host))
    build.set_attribute("build-arg:" + name, value);
  for (const auto& text : session.args.get_list("build-arg")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (equals != text.npos)
      build.set_attribute("build-arg:" + name, text.substr(equals + 1));
    else if (std::getenv(name.c_str()))
      build.set_attribute("build-arg:" + name, client::get_env(name.c_str()));
  }
  for (const auto& text : session.args.get_list("label")) {
    const size_t equals = text.find('=');
    build.set_attribute("label:" + text.substr(0, equals),
                        equals == text.npos ? "" : text.substr(equals + 1));
  }
}

// Parses "id=x,src=FILE" or "id=x,env=NAME". With only an ID, the source is the variable of that name if it
// is set, and the file of that name otherwise.
Result<> add_secret(const std::string& text, BuildRequest& build) {
  TRY(const Attributes attributes, parse_attributes(text));
  for (const auto& [name, value] : attributes) {
    constexpr std::string_view kKnownKeys[] = {"type", "id", "source", "src", "env"};
    if (std::ranges::find(kKnownKeys, name) == std::end(kKnownKeys))
      return fail(Code::kInvalid, "unexpected key '" + name + "' in '" + text + "'");
  }
  const std::string id = find_attribute(attributes, {"id"}), type = find_attribute(attributes, {"type"});
  if (id.empty()) return fail(Code::kInvalid, "secret missing ID");
  if (!type.empty() && type != "file" && type != "env")
    return fail(Code::kInvalid, "unsupported secret type \"" + type + "\"");
  SecretSource source{find_attribute(attributes, {"source", "src"}), find_attribute(attributes, {"env"})};
  // With type=env, `src` names a variable instead of a file.
  if (type == "env" && source.variable.empty()) std::swap(source.file, source.variable);
  if (source.file.empty() && source.variable.empty())
    (std::getenv(id.c_str()) ? source.variable : source.file) = id;
  if (source.variable.empty() && !exists(source.file))
    return fail(Code::kNotFound, "failed to stat " + source.file + ": no such file or directory");
  build.resources.secrets[id] = source;
  return {};
}

Result<bool> is_socket(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return fail(sys_error(errno, "stat", path));
  return S_ISSOCK(info.st_mode);
}

// Parses "default", "default=SOCKET" or "default=KEY,KEY".
Result<> add_ssh_agent(const std::string& text, BuildRequest& build) {
  const size_t equals = text.find('=');
  const std::string id = text.substr(0, equals);
  const std::string source = equals == text.npos ? client::get_env("SSH_AUTH_SOCK") : text.substr(equals + 1);
  if (source.empty())
    return fail(Code::kInvalid, "invalid empty ssh agent socket: make sure SSH_AUTH_SOCK is set");
  std::string& socket = build.resources.ssh_sockets[id.empty() ? "default" : id];
  const std::vector<std::string> paths = split(source, ',');
  for (const auto& path : paths) {
    TRY(const bool is_agent, is_socket(path));
    if (is_agent && paths.size() > 1)
      return fail(Code::kInvalid, "--ssh " + text + ": an agent socket cannot be combined with other paths");
    if (is_agent) socket = path;
  }
  if (!socket.empty()) return {};
  // The paths are key files, so a private agent serves them.
  TRY(const std::string dir, make_temp_dir(build));
  socket = dir + "/agent";
  TRY(SshKeyAgent agent, SshKeyAgent::start(socket, paths));
  build.ssh_agents.push_back(std::move(agent));
  return {};
}

// Offers a local OCI layout as the named context `name`. `source` has the form "DIRECTORY[:TAG][@DIGEST]".
Result<> add_layout_context(const std::string& name, std::string source, BuildRequest& build) {
  const auto split_suffix = [&source](size_t position) {
    if (position == source.npos) return std::string();
    const std::string suffix = source.substr(position + 1);
    source.resize(position);
    return suffix;
  };
  std::string digest = split_suffix(source.rfind("@sha256:"));
  const std::string tag = split_suffix(source.find(':', source.rfind('/') + 1));
  if (digest.empty()) {
    TRY(digest, ContentStore(source).resolve_tag(tag.empty() ? "latest" : tag));
  }
  // The builder reads the layout through the session, where it has a generated store ID instead of its path.
  const std::string store = "layout" + std::to_string(build.resources.content_stores.size());
  build.resources.content_stores["oci:" + store] = source;
  build.set_attribute("context:" + name, "oci-layout://" + store + "@" + digest);
  return {};
}

// Parses "NAME=DIRECTORY", "NAME=docker-image://IMAGE", "NAME=oci-layout://DIRECTORY" or "NAME=URL".
Result<> add_named_context(const std::string& text, BuildRequest& build) {
  const size_t equals = text.find('=');
  if (equals == text.npos || equals == 0)
    return fail(Code::kInvalid, "invalid context value: " + text + ", expected key=value");
  const std::string name = text.substr(0, equals), source = text.substr(equals + 1);
  // With this option, the build requires a Dockerfile frontend that supports named contexts.
  build.set_attribute("frontend.caps", "moby.buildkit.frontend.contexts+forward");
  if (constexpr std::string_view kLayout = "oci-layout://"; source.starts_with(kLayout))
    return add_layout_context(name, source.substr(kLayout.size()), build);
  // The builder fetches images and URLs itself. Only a local directory is offered through the session.
  if (source.contains("://") || is_remote_context(source)) {
    build.set_attribute("context:" + name, source);
    return {};
  }
  if (!std::filesystem::is_directory(source))
    return fail(Code::kInvalid,
                "failed to get build context " + name + ": \"" + source + "\" is not a directory");
  // The names "context" and "dockerfile" are reserved for the main directories of the build.
  const std::string local_name = name == "context" || name == "dockerfile" ? "_" + name : name;
  build.resources.local_dirs[local_name] = source;
  build.set_attribute("context:" + name, "local:" + local_name);
  return {};
}

Result<> add_extra_hosts(const Args& args, BuildRequest& build) {
  std::string hosts;
  for (const auto& text : args.get_list("add-host")) {
    const size_t separator = text.find_first_of("=:");
    if (separator == text.npos || separator == 0 || separator + 1 == text.size())
      return fail(Code::kInvalid, "invalid host " + text + ": expected HOST:IP");
    hosts += (hosts.empty() ? "" : ",") + text.substr(0, separator) + "=" + text.substr(separator + 1);
  }
  if (!hosts.empty()) build.set_attribute("add-hosts", hosts);
  return {};
}

// Applies the flags that affect the containers of RUN instructions: --ulimit, --shm-size, --cgroup-parent,
// --network and --allow.
Result<> add_run_options(const Args& args, BuildRequest& build) {
  std::string ulimits;
  for (const auto& text : args.get_list("ulimit")) {
    TRYV(parse_ulimit(text));
    ulimits += (ulimits.empty() ? "" : ",") + text;
  }
  if (!ulimits.empty()) build.set_attribute("ulimit", ulimits);
  if (args.has("shm-size")) build.set_attribute("shm-size", std::to_string(flag_bytes(args.get("shm-size"))));
  if (args.has("cgroup-parent")) build.set_attribute("cgroup-parent", args.get("cgroup-parent"));
  const std::string network = args.get("network");
  if (!network.empty() && network != "default") build.set_attribute("force-network-mode", network);
  if (network == "host") build.solve_request.add_entitlements("network.host");
  // `--network host` has already added its entitlement, so that one is not repeated.
  for (const auto& text : args.get_list("allow"))
    if (text != "network.host" || network != "host") build.solve_request.add_entitlements(text);
  return {};
}

// With --check or --call, the frontend analyzes the Dockerfile instead of building it.
Result<> add_subrequest(const Args& args, BuildRequest& build) {
  std::string subrequest = args.get_bool("check") ? "check" : args.get("call");
  if (subrequest.empty() || subrequest == "build") return {};
  if (subrequest.contains(','))
    return fail(Code::kUnsupported, "--call " + subrequest + ": comma-separated options are not supported");
  // The frontend's name for this subrequest is "frontend.lint".
  if (subrequest == "check") subrequest = "lint";
  if (subrequest != "lint" && subrequest != "outline" && subrequest != "targets")
    return fail(Code::kUnsupported,
                "--call " + subrequest + " is not supported; use check, outline or targets");
  build.set_attribute("requestid", "frontend." + subrequest);
  return {};
}

Result<> reject_unsupported_flags(const Args& args) {
  if (args.has("attest"))
    return fail(Code::kUnsupported, "--attest is not supported: Panal does not create attestations");
  for (const char* flag : {"provenance", "sbom"})
    if (args.has(flag) && parse_bool(args.get(flag)) != false)
      return fail(
          Code::kUnsupported,
          "--" + std::string(flag) +
              " is not supported: Panal does not create attestations; omit the flag or set it to false");
  const std::string builder = args.get("builder");
  if (!builder.empty() && builder != "default")
    return fail(
        Code::kUnsupported,
        "--builder " + builder +
            " is not supported: only the daemon's builder is available; omit the flag or use \"default\"");
  return {};
}

}  // namespace

Result<BuildRequest> make_build_request(const Session& session) {
  const Args& args = session.args;
  TRYV(reject_unsupported_flags(args));
  BuildRequest build(session.config);
  // The mode "local" uses a base image that the daemon already has, without asking the registry.
  build.set_attribute("image-resolve-mode", args.get_bool("pull") ? "pull" : "local");
  if (args.has("target")) build.set_attribute("target", args.get("target"));
  if (args.has("no-cache-filter"))
    build.set_attribute("no-cache", join(args.get_list("no-cache-filter"), ","));
  // The attribute lists the stages to build without the cache. An empty list selects all of them.
  if (args.get_bool("no-cache")) build.set_attribute("no-cache", "");
  std::string platforms = join(args.get_list("platform"), ",");
  if (platforms.empty()) platforms = client::get_env("DOCKER_DEFAULT_PLATFORM");
  if (!platforms.empty()) build.set_attribute("platform", platforms);
  add_build_args(session, build);
  for (const auto& text : args.get_list("secret")) TRYV(add_secret(text, build));
  for (const auto& text : args.get_list("ssh")) TRYV(add_ssh_agent(text, build));
  for (const auto& text : args.get_list("build-context")) TRYV(add_named_context(text, build));
  TRYV(add_extra_hosts(args, build));
  TRYV(add_run_options(args, build));
  TRYV(add_subrequest(args, build));
  // A subrequest (--check or --call) builds nothing, so it has no outputs.
  if (!build.is_subrequest()) TRYV(add_outputs(args, build));
  TRYV(add_context(session, build));
  return build;
}

}  // namespace panal::cli
