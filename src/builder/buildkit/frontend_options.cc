#include "builder/buildkit/frontend_options.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

Result<int64_t> parse_int_option(const std::string& name, const std::string& text) {
  const auto value = parse_int(text);
  if (!value) return fail(Code::kInvalid, "invalid value for " + name + ": " + text.substr(0, 64));
  return *value;
}

// Parses "nofile=1024:2048,nproc=100".
Result<std::vector<Ulimit>> parse_ulimits(const std::string& text) {
  std::vector<Ulimit> out;
  for (const auto& item : split(text, ',')) {
    if (item.empty()) continue;
    const size_t equals = item.find('='), colon = item.find(':');
    if (equals == std::string::npos) return fail(Code::kInvalid, "invalid ulimit: " + item.substr(0, 64));
    Ulimit limit;
    limit.name = item.substr(0, equals);
    TRY(limit.soft,
        parse_int_option("ulimit",
                         item.substr(equals + 1, colon == std::string::npos ? colon : colon - equals - 1)));
    limit.hard = limit.soft;
    if (colon != std::string::npos) {
      TRY(limit.hard, parse_int_option("ulimit", item.substr(colon + 1)));
    }
    out.push_back(std::move(limit));
  }
  return out;
}

// Converts "name=address,other=address" to the "name:address" entries of HostConfig.
Result<std::vector<std::string>> parse_extra_hosts(const std::string& text) {
  std::vector<std::string> out;
  for (const auto& item : split(text, ',')) {
    if (item.empty()) continue;
    const size_t equals = item.find('=');
    if (equals == std::string::npos) return fail(Code::kInvalid, "invalid host: " + item.substr(0, 256));
    out.push_back(item.substr(0, equals) + ":" + item.substr(equals + 1));
  }
  return out;
}

// Applies a resource limit for RUN containers. Returns false if the option is not a limit.
Result<bool> apply_limit_option(HostConfig& host, const std::string& name, const std::string& value) {
  static const std::map<std::string, int64_t HostConfig::*> kNumbers = {
      {"shm-size", &HostConfig::shm_size},    {"memory", &HostConfig::memory},
      {"memswap", &HostConfig::memory_swap},  {"cpushares", &HostConfig::cpu_shares},
      {"cpuperiod", &HostConfig::cpu_period}, {"cpuquota", &HostConfig::cpu_quota}};
  static const std::map<std::string, std::string HostConfig::*> kStrings = {
      {"cgroup-parent", &HostConfig::cgroup_parent},
      {"cpusetcpus", &HostConfig::cpuset_cpus},
      {"cpusetmems", &HostConfig::cpuset_mems}};
  if (const auto it = kNumbers.find(name); it != kNumbers.end()) {
    TRY(host.*it->second, parse_int_option(name, value.empty() ? "0" : value));
    return true;
  }
  const auto it = kStrings.find(name);
  if (it != kStrings.end()) host.*it->second = value;
  return it != kStrings.end();
}

// Returns true for a known option that apply_frontend_option() has nothing to do for. Other code reads it
// where it is needed, or it only describes the client.
bool is_read_elsewhere(const std::string& name) {
  static const std::set<std::string> kNames = {
      "cache-from",    "cache-imports",  "cmdline",  "context",   "contextkey", "dockerfilekey",
      "frontend.caps", "multi-platform", "platform", "requestid", "source"};
  constexpr std::string_view kPrefixes[] = {
      "context:", "input:", "input-metadata:", "local-sessionid:", "sharedkey:", "vcs:"};
  return kNames.contains(name) ||
         std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// Accepts an attestation that is disabled or inline-only, because neither requires any output.
Result<> check_attestation(const std::string& name, const std::string& value) {
  for (const auto& item : split(value, ','))
    if (item == "disabled=true" || item == "inline-only=true") return {};
  return fail(Code::kUnsupported, "the attestation " + name.substr(0, 64) + " is not supported");
}

// Applies one option. Returns false if the option is unknown.
Result<bool> apply_frontend_option(BuildRequest& out, const std::string& name, const std::string& value) {
  const auto has_prefix = [&](std::string_view prefix) { return name.starts_with(prefix); };
  if (has_prefix("build-arg:")) {
    out.args[name.substr(10)] = value;
  } else if (has_prefix("label:")) {
    out.labels[name.substr(6)] = value;
  } else if (name == "filename") {
    if (!value.empty()) out.dockerfile = value;
  } else if (name == "target") {
    out.target = value;
  } else if (name == "image-resolve-mode") {
    out.pull = value == "pull";
  } else if (name == "no-cache") {
    // An empty value disables the cache for all stages. Otherwise the value lists the stages.
    out.no_cache = value.empty();
    for (const auto& stage : split(lower(value), ','))
      if (!stage.empty()) out.no_cache_stages.insert(stage);
  } else if (name == "force-network-mode") {
    // "sandbox" is BuildKit's name for the default network.
    out.network = value == "sandbox" || value.empty() ? "default" : value;
  } else if (name == "add-hosts") {
    TRY(out.host.extra_hosts, parse_extra_hosts(value));
  } else if (name == "ulimit") {
    TRY(out.host.ulimits, parse_ulimits(value));
  } else if (name == "hostname") {
    if (!value.empty()) out.args.try_emplace("BUILDKIT_SANDBOX_HOSTNAME", value);
  } else if (has_prefix("attest:")) {
    TRYV(check_attestation(name.substr(7), value));
  } else if (name == "contextsubdir") {
    if (!value.empty()) return fail(Code::kUnsupported, "the build option contextsubdir is not supported");
  } else if (!is_read_elsewhere(name)) {
    return apply_limit_option(out.host, name, value);
  }
  return true;
}

}  // namespace

static constexpr size_t kMaxPlatforms = 32;  // more than any real build uses

Result<FrontendBuilds> parse_frontend_options(const FrontendOptions& options, BuildRequest base) {
  FrontendBuilds out;
  for (const auto& [name, value] : options) {
    TRY(const bool known, apply_frontend_option(base, name, value));
    if (!known) out.ignored.push_back(name.substr(0, 128));
  }
  std::set<std::string> names;
  const auto it = options.find("platform");
  for (const auto& name : split(it == options.end() ? "" : it->second, ',')) {
    if (name.empty()) continue;
    TRY(const ImagePlatform platform, parse_platform(name));
    if (!names.insert(platform.text()).second) continue;
    if (names.size() > kMaxPlatforms)
      return fail(Code::kInvalid, "too many platforms in one build: split it into several builds");
    out.builds.push_back(base);
    out.builds.back().platform = platform;
  }
  if (out.builds.empty()) out.builds.push_back(std::move(base));
  return out;
}

// The URL is in the option "input:context" or "input:context:NAME". It replaces the option without the
// "input:" prefix. The loop reads a copy, because it adds entries.
FrontendOptions with_git_inputs_as_addresses(FrontendOptions options) {
  constexpr std::string_view kPrefix = "input:";
  for (const auto& [name, address] : FrontendOptions(options))
    if (name == "input:context" || name.starts_with("input:context:"))
      options[name.substr(kPrefix.size())] = address;
  return options;
}

// BUILDKIT_SYNTAX names the frontend as an image, like `# syntax=`. The builder implements the language
// itself, so it accepts any release or mirror of that image.
Result<> check_frontend(const std::string& frontend, const FrontendOptions& options) {
  if (frontend.empty() || frontend == "dockerfile.v0") return {};
  // The frontend "gateway.v0" stands for the frontend image that the option "source" names.
  const auto source = options.find("source");
  const std::string name = frontend == "gateway.v0" && source != options.end() ? source->second : frontend;
  if (frontend == "gateway.v0" && name.contains("docker/dockerfile")) return {};
  return fail(Code::kUnsupported, "the frontend " + name.substr(0, 128) + " is not supported");
}

}  // namespace panal
