#include "cli/build/request/build_request.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/session/content_store.h"
#include "cli/container/create_request.h"
#include "cli/options/key_values.h"
#include "cli/options/resources.h"

namespace panal::cli {

namespace {

using Settings = std::map<std::string, std::string>;

std::string setting(const Settings& all, std::initializer_list<const char*> names) {
  for (const char* name : names)
    if (const auto found = all.find(name); found != all.end()) return found->second;
  return "";
}

// An argument without a value has the shell's, or is left to the Dockerfile.
void add_arguments(const Session& s, BuildWish& wish) {
  for (const auto& [name, value] : proxy_variables(s.config, s.engine.address().host))
    wish.set("build-arg:" + name, value);
  for (const auto& text : s.args.all("build-arg")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (equals != text.npos)
      wish.set("build-arg:" + name, text.substr(equals + 1));
    else if (std::getenv(name.c_str()))
      wish.set("build-arg:" + name, environment(name.c_str()));
  }
  for (const auto& text : s.args.all("label")) {
    const size_t equals = text.find('=');
    wish.set("label:" + text.substr(0, equals), equals == text.npos ? "" : text.substr(equals + 1));
  }
}

/// "id=x,src=file", "id=x,env=NAME"; "id=x" alone is the variable of this name, or the file.
Result<> add_secret(const std::string& text, BuildWish& wish) {
  TRY(const Settings all, settings_of(text));
  for (const auto& [name, value] : all) {
    constexpr std::string_view kKnown[] = {"type", "id", "source", "src", "env"};
    if (std::ranges::find(kKnown, name) == std::end(kKnown))
      return fail(Code::kInvalid, "unexpected key '" + name + "' in '" + text + "'");
  }
  const std::string id = setting(all, {"id"}), type = setting(all, {"type"});
  if (id.empty()) return fail(Code::kInvalid, "secret missing ID");
  if (!type.empty() && type != "file" && type != "env")
    return fail(Code::kInvalid, "unsupported secret type \"" + type + "\"");
  SecretPlace place{setting(all, {"source", "src"}), setting(all, {"env"})};
  if (type == "env" && place.variable.empty()) std::swap(place.file, place.variable);
  if (place.file.empty() && place.variable.empty())
    (std::getenv(id.c_str()) ? place.variable : place.file) = id;
  if (place.variable.empty() && !exists(place.file))
    return fail(Code::kNotFound, "failed to stat " + place.file + ": no such file or directory");
  wish.offer.secrets[id] = place;
  return {};
}

Result<bool> is_socket(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return fail(sys_error(errno, "stat", path));
  return S_ISSOCK(info.st_mode);
}

/// "default", "default=SOCKET", "default=KEY,KEY".
Result<> add_agent(const std::string& text, BuildWish& wish) {
  const size_t equals = text.find('=');
  const std::string id = text.substr(0, equals);
  const std::string place = equals == text.npos ? environment("SSH_AUTH_SOCK") : text.substr(equals + 1);
  if (place.empty())
    return fail(Code::kInvalid, "invalid empty ssh agent socket: make sure SSH_AUTH_SOCK is set");
  std::string& socket = wish.offer.agents[id.empty() ? "default" : id];
  const std::vector<std::string> paths = split(place, ',');
  for (const auto& path : paths) {
    TRY(const bool is_agent, is_socket(path));
    if (is_agent && paths.size() > 1)
      return fail(Code::kInvalid, "--ssh " + text + ": an agent socket cannot be combined with other paths");
    if (is_agent) socket = path;
  }
  if (!socket.empty()) return {};
  TRY(const std::string folder, scratch_folder(wish));
  socket = folder + "/agent";
  TRY(KeyAgent agent, KeyAgent::start(socket, paths));
  wish.agents.push_back(std::move(agent));
  return {};
}

/// `place`: "DIRECTORY[:TAG][@DIGEST]".
Result<> add_layout_context(const std::string& name, std::string place, BuildWish& wish) {
  const auto cut_off = [&place](size_t at) {
    if (at == place.npos) return std::string();
    const std::string rest = place.substr(at + 1);
    place.resize(at);
    return rest;
  };
  std::string digest = cut_off(place.rfind("@sha256:"));
  const std::string tag = cut_off(place.find(':', place.rfind('/') + 1));
  if (digest.empty()) {
    TRY(digest, BlobFolder(place).tagged(tag.empty() ? "latest" : tag));
  }
  const std::string store = "layout" + std::to_string(wish.offer.blobs.size());
  wish.offer.blobs["oci:" + store] = place;
  wish.set("context:" + name, "oci-layout://" + store + "@" + digest);
  return {};
}

/// "name=folder", "name=docker-image://x", "name=https://host/file"
Result<> add_named_context(const std::string& text, BuildWish& wish) {
  const size_t equals = text.find('=');
  if (equals == text.npos || equals == 0)
    return fail(Code::kInvalid, "invalid context value: " + text + ", expected key=value");
  const std::string name = text.substr(0, equals), place = text.substr(equals + 1);
  wish.set("frontend.caps", "moby.buildkit.frontend.contexts+forward");
  if (constexpr std::string_view kLayout = "oci-layout://"; place.starts_with(kLayout))
    return add_layout_context(name, place.substr(kLayout.size()), wish);
  if (place.contains("://") || is_address(place)) {
    wish.set("context:" + name, place);
    return {};
  }
  if (!std::filesystem::is_directory(place))
    return fail(Code::kInvalid,
                "failed to get build context " + name + ": \"" + place + "\" is not a directory");
  const std::string local = name == "context" || name == "dockerfile" ? "_" + name : name;
  wish.offer.folders[local] = place;
  wish.set("context:" + name, "local:" + local);
  return {};
}

Result<> add_hosts(const Args& args, BuildWish& wish) {
  std::string all;
  for (const auto& text : args.all("add-host")) {
    const size_t cut = text.find_first_of("=:");
    if (cut == text.npos || cut == 0 || cut + 1 == text.size())
      return fail(Code::kInvalid, "invalid host " + text + ": expected HOST:IP");
    all += (all.empty() ? "" : ",") + text.substr(0, cut) + "=" + text.substr(cut + 1);
  }
  if (!all.empty()) wish.set("add-hosts", all);
  return {};
}

Result<> add_limits(const Args& args, BuildWish& wish) {
  std::string all;
  for (const auto& text : args.all("ulimit")) {
    TRYV(parse_ulimit(text));
    all += (all.empty() ? "" : ",") + text;
  }
  if (!all.empty()) wish.set("ulimit", all);
  if (args.has("shm-size")) wish.set("shm-size", std::to_string(bytes_of(args.get("shm-size"))));
  if (args.has("cgroup-parent")) wish.set("cgroup-parent", args.get("cgroup-parent"));
  const std::string network = args.get("network");
  if (!network.empty() && network != "default") wish.set("force-network-mode", network);
  if (network == "host") wish.request.add_entitlements("network.host");
  for (const auto& text : args.all("allow"))
    if (text != "network.host" || network != "host") wish.request.add_entitlements(text);
  return {};
}

/// What is asked instead of a build.
Result<> add_question(const Args& args, BuildWish& wish) {
  std::string question = args.on("check") ? "check" : args.get("call");
  if (question.empty() || question == "build") return {};
  if (question.contains(','))
    return fail(Code::kUnsupported, "--call " + question + ": comma-separated options are not supported");
  if (question == "check") question = "lint";
  if (question != "lint" && question != "outline" && question != "targets")
    return fail(Code::kUnsupported,
                "--call " + question + " is not supported; use check, outline or targets");
  wish.set("requestid", "frontend." + question);
  return {};
}

Result<> refuse_unsupported(const Args& args) {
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

Result<BuildWish> build_wish(const Session& s) {
  const Args& args = s.args;
  TRYV(refuse_unsupported(args));
  BuildWish wish(s.config);
  wish.set("image-resolve-mode", args.on("pull") ? "pull" : "local");
  if (args.has("target")) wish.set("target", args.get("target"));
  if (args.has("no-cache-filter")) wish.set("no-cache", join(args.all("no-cache-filter"), ","));
  if (args.on("no-cache")) wish.set("no-cache", "");
  std::string platforms = join(args.all("platform"), ",");
  if (platforms.empty()) platforms = environment("DOCKER_DEFAULT_PLATFORM");
  if (!platforms.empty()) wish.set("platform", platforms);
  add_arguments(s, wish);
  for (const auto& text : args.all("secret")) TRYV(add_secret(text, wish));
  for (const auto& text : args.all("ssh")) TRYV(add_agent(text, wish));
  for (const auto& text : args.all("build-context")) TRYV(add_named_context(text, wish));
  TRYV(add_hosts(args, wish));
  TRYV(add_limits(args, wish));
  TRYV(add_question(args, wish));
  if (!wish.is_question()) TRYV(add_results(args, wish));
  TRYV(add_context(s, wish));
  return wish;
}

}  // namespace panal::cli
