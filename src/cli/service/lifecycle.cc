// create, update, rollback, scale, rm.
#include <algorithm>
#include <cstdio>

#include "cli/command/help.h"
#include "cli/image/reference.h"
#include "cli/options/key_values.h"
#include "cli/service/commands.h"
#include "cli/service/progress.h"
#include "cli/service/rebalance.h"
#include "cli/service/spec.h"
#include "client/credentials.h"

namespace panal::cli {

std::string service_path(const std::string& name, std::string_view rest) {
  return "/services/" + url_encode(name) + std::string(rest);
}

namespace {

Headers registry_auth(Session& s, const JsonObject& spec) {
  if (!s.args.on("with-registry-auth")) return Headers{};
  const std::string image = text_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  return auth_for_image(s.config, split_name(image).repository);
}

Result<> set_new_mode(const Args& args, JsonObject& spec) {
  const std::string mode = args.get("mode");
  for (const auto& [name, key] :
       {std::pair{"global", "Global"}, {"replicated-job", "ReplicatedJob"}, {"global-job", "GlobalJob"}})
    if (mode == name) inner_object(spec, "Mode")[key] = JsonObject{};
  if (mode == "replicated-job" && !args.has("replicas"))
    inner_object(inner_object(spec, "Mode"), "ReplicatedJob")["TotalCompletions"] = 1;
  if (mode == "replicated-job" && !args.has("max-concurrent"))
    inner_object(inner_object(spec, "Mode"), "ReplicatedJob")["MaxConcurrent"] =
        args.has("replicas") ? args.number("replicas") : 1;
  if (mode == "replicated" || spec.contains("Mode")) return {};
  return fail(Code::kInvalid, "Unknown mode: " + mode + ", only replicated and global supported");
}

int print_warnings(const Json& answer) {
  for (const auto& warning : array_at(answer, {"Warnings"})) complain(str(warning));
  return 0;
}

Result<int> follow(Session& s, const std::string& id) {
  if (s.args.on("detach")) return 0;
  const bool back = s.args.on("rollback") || s.command.name == "service rollback";
  WaitWish wish{.quiet = s.args.on("quiet"), .truthful = s.args.on("wait"), .back = back};
  if (s.args.on("rebalance")) wish.further = spread_so_far;
  return wait_for_service(s.engine, id, wish);
}

/// Edits the spec that the swarm has. Somebody else's change in between is an error, as with Docker's client.
Result<std::string> change(Session& s, const std::string& name,
                           const std::function<Result<>(JsonObject&)>& edit, const std::string& query) {
  TRY(const Json service, s.engine.get(service_path(name, "?insertDefaults=false")));
  JsonObject spec = object_at(service, {"Spec"});
  TRYV(edit(spec));
  const Headers auth = registry_auth(s, spec);
  const std::string id = text_at(service, {"ID"});
  const std::string source = auth.empty() ? "&registryAuthFrom=spec" : "";
  TRY(const Json answer,
      s.engine.post(
          service_path(id, "/update?version=" + text_at(service, {"Version", "Index"}) + source + query),
          spec, auth));
  print_warnings(answer);
  return id;
}

}  // namespace

Result<int> create_service(Session& s) {
  const Args& args = s.args;
  JsonObject spec{{"Name", args.get("name")}, {"Labels", JsonObject{}}};
  inner_object(spec, "EndpointSpec")["Mode"] = args.get("endpoint-mode");
  TRYV(set_new_mode(args, spec));
  JsonObject& container = inner_object(inner_object(spec, "TaskTemplate"), "ContainerSpec");
  if (args.words.size() > 1) container["Args"] = texts({args.words.begin() + 1, args.words.end()});
  TRYV(set_values(args, spec));
  if (args.get("mode").ends_with("-job") &&
      (spec.contains("UpdateConfig") || spec.contains("RollbackConfig")))
    return fail(Code::kInvalid, "update and rollback configuration is not supported for jobs");
  TRYV(change_lists(s, spec));
  TRYV(change_references(s, spec));
  TRYV(set_image(s, args.words[0], spec));
  const Headers auth = registry_auth(s, spec);
  TRY(const Json made, s.engine.post("/services/create", spec, auth));
  const std::string id = text_at(made, {"ID"});
  print_warnings(made);
  std::puts(id.c_str());
  std::fflush(stdout);
  return follow(s, id);
}

/// A rollback restores the previous spec, so any change to the spec would be lost.
static Result<> check_rollback_flags(const Session& s) {
  constexpr std::string_view kAllowed[] = {"rollback",           "detach",           "quiet",    "wait",
                                           "with-registry-auth", "no-resolve-image", "rebalance"};
  for (const Flags& table : s.command.flags)
    for (const Flag& flag : table)
      if (s.args.has(flag.name) && std::ranges::find(kAllowed, flag.name) == std::end(kAllowed))
        return fail(Code::kInvalid, "other flags may not be combined with --rollback");
  return {};
}

Result<int> update_service(Session& s) {
  if (s.args.on("rollback")) TRYV(check_rollback_flags(s));
  const std::string name = s.args.words[0];
  const auto edit = [&](JsonObject& spec) -> Result<> {
    if (s.args.on("rollback")) return {};
    TRYV(set_values(s.args, spec));
    TRYV(change_lists(s, spec));
    TRYV(change_references(s, spec));
    return s.args.has("image") ? set_image(s, s.args.get("image"), spec) : Result<>{};
  };
  std::string id;
  if (!s.args.on("rebalance") || changes_spec(s.args)) {
    TRY(id, change(s, name, edit, s.args.on("rollback") ? "&rollback=previous" : ""));
  }
  if (s.args.on("rebalance")) {
    TRY(id, begin_to_spread(s, name));
  }
  std::puts(name.c_str());
  std::fflush(stdout);
  return follow(s, id);
}

Result<int> roll_back_service(Session& s) {
  const std::string name = s.args.words[0];
  TRY(const std::string id, change(s, name, [](JsonObject&) { return Result<>{}; }, "&rollback=previous"));
  std::puts(name.c_str());
  std::fflush(stdout);
  return follow(s, id);
}

Result<int> scale_services(Session& s) {
  std::vector<std::string> errors;
  std::vector<std::string> changed;
  for (const auto& wish : s.args.words)
    if (!wish.contains('=') || wish.starts_with('='))
      return fail(Code::kInvalid, "invalid scale specifier '" + wish + "'.\nSee '" + s.typed +
                                      " --help'.\n\n" + usage_line(s.command, s.typed));
  for (const auto& wish : s.args.words) {
    const size_t equals = wish.find('=');
    const std::string name = wish.substr(0, equals), text = wish.substr(equals + 1);
    const auto count = parse_int(text);
    if (!count || *count < 0) {
      errors.push_back(name + ": invalid replicas value " + text + ": strconv.ParseUint: parsing \"" + text +
                       "\": invalid syntax");
      continue;
    }
    const auto edit = [&](JsonObject& spec) -> Result<> {
      JsonObject& mode = inner_object(spec, "Mode");
      if (mode.contains("Global") || mode.contains("GlobalJob"))
        return fail(Code::kInvalid, "scale can only be used with replicated or replicated-job mode");
      if (mode.contains("ReplicatedJob"))
        inner_object(mode, "ReplicatedJob")["TotalCompletions"] = *count;
      else
        inner_object(mode, "Replicated")["Replicas"] = *count;
      return {};
    };
    const auto id = change(s, name, edit, "");
    if (!id) {
      errors.push_back(name + ": " + id.error().message);
      continue;
    }
    std::printf("%s scaled to %s\n", name.c_str(), text.c_str());
    std::fflush(stdout);
    changed.push_back(*id);
  }
  int status = errors.empty() ? 0 : 1;
  for (const auto& id : changed) {
    TRY(const int done, follow(s, id));
    status = std::max(status, done);
  }
  for (const auto& error : errors) complain(error);
  return status;
}

Result<int> remove_services(Session& s) {
  return for_each_word(s, [&](const std::string& name) { return s.engine.remove(service_path(name)); });
}

}  // namespace panal::cli
