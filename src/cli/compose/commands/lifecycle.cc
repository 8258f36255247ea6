// Commands that stop, start and remove.
#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/compose/operations/stack_deploy.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/selection.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

// The same request for each container in one of these states.
Result<int> for_each(Call& call, const std::string& action, std::initializer_list<std::string_view> states,
                     const std::string& done) {
  TRY(const Known known, known_project(call));
  TRY(std::vector<Container> all, chosen(call, known));
  std::erase_if(all, [&](const Container& container) {
    return std::ranges::find(states, container.state) == states.end();
  });
  TRYV(all_at_once(all, [&](const Container& container) -> Result<> {
    TRYV(post(call.api, "/containers/" + container.id + "/" + action));
    tell("Container", container.name, done);
    return {};
  }));
  return 0;
}

Result<> remove_images(Call& call, const Project& project, const std::string& which) {
  for (const YamlEntry& service : project.section("services").entries) {
    if (which == "local" && service.value.find("image")) continue;
    const std::string image = image_of(project, service.key);
    const auto done = call.api.call("DELETE", "/images/" + url_encode(image));
    if (!done && done.error().code != Code::kNotFound && done.error().code != Code::kConflict)
      return fail(done.error());
    if (!done && done.error().code == Code::kConflict) warn("image " + image + " is in use");
    if (done) tell("Image", image, "Removed");
  }
  return {};
}

// By labels, so that it works without files, too; `kind`: "networks" or "volumes".
Result<std::vector<std::string>> names_of(Call& call, const std::string& kind, const std::string& project) {
  TRY(const Json answer, get(call.api, "/" + kind + "?" + with_labels({label::kProject + "=" + project})));
  const Json& list = kind == "volumes" ? answer.at("Volumes") : answer;
  std::vector<std::string> out;
  if (!list.is_array()) return out;
  for (const Json& each : list.get_array()) out.push_back(str(each.at("Name")));
  return out;
}

}  // namespace

static Result<> remove_orphans(Call& call) {
  TRY(const Known known, known_project(call));
  std::vector<Container> orphans = known.containers;
  std::erase_if(orphans, [&](const Container& container) {
    return container.is_one_off || known.project.section("services").find(container.service) ||
           known.project.disabled.find(container.service);
  });
  return all_at_once(
      orphans, [&](const Container& container) { return remove_container(call.api, container, false); });
}

static Result<int> down_on_swarm(Call& call, const std::string& stack) {
  const auto refused = [&](const std::string& what, const std::string& why) {
    return fail(Code::kUnsupported, what + " is not supported with --swarm: " + why);
  };
  if (call.args.on("volumes")) return refused("--volumes", "run `panal volume rm` on each node instead");
  if (!call.args.get("rmi").empty()) return refused("--rmi", "run `panal image rm` on each node instead");
  if (call.args.has("timeout"))
    return refused("--timeout", "set stop_grace_period in the Compose file instead");
  if (!call.args.words.empty())
    return refused("a service name", "use `panal service rm` to remove a single service");
  return remove_stack(call, stack);
}

Result<int> down_command(Call& call) {
  TRY(const Known known, known_project(call));
  if (call.args.on("swarm")) return down_on_swarm(call, known.project.name);
  const Args& args = call.args;
  const std::string rmi = args.get("rmi");
  if (!rmi.empty() && rmi != "all" && rmi != "local")
    return fail(Code::kInvalid, "invalid value for --rmi: \"" + rmi + "\"");
  const YamlNode& services = known.project.section("services");
  TRY(std::vector<Container> all, chosen(call, known));
  if (args.words.empty()) {
    all = known.containers;
    std::erase_if(all, [&](const Container& container) {
      const bool is_orphan = container.is_one_off || (known.has_files && !services.find(container.service) &&
                                                      !known.project.disabled.find(container.service));
      return is_orphan && !args.on("remove-orphans");
    });
  }
  TRYV(stop_all(call.api, all, services, args.get("timeout")));
  TRYV(all_at_once(all, [&](const Container& container) {
    return remove_container(call.api, container, args.on("volumes"));
  }));
  if (!rmi.empty()) TRYV(remove_images(call, known.project, rmi));
  if (!args.words.empty()) return 0;
  TRY(const std::vector<std::string> networks, names_of(call, "networks", known.project.name));
  for (const std::string& name : networks) {
    const auto done = remove(call.api, "/networks/" + url_encode(name));
    if (done) tell("Network", name, "Removed");
    if (!done) warn("failed to remove network " + name + ": " + done.error().message);
  }
  if (!args.on("volumes")) return 0;
  // Only what carries the project's own label: another's volume that the file names stays.
  TRY(const std::vector<std::string> volumes, names_of(call, "volumes", known.project.name));
  for (const std::string& name : volumes) {
    const auto done = remove(call.api, "/volumes/" + url_encode(name));
    if (done) tell("Volume", name, "Removed");
    if (!done) warn("failed to remove volume " + name + ": " + done.error().message);
  }
  return 0;
}

Result<int> stop_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  TRYV(stop_all(call.api, all, known.project.section("services"), call.args.get("timeout")));
  return 0;
}

Result<int> start_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  if (all.empty()) return fail(Code::kNotFound, "no container to start");
  const YamlNode& services = known.project.section("services");
  std::set<std::string> names;
  for (const Container& container : all) names.insert(container.service);
  std::vector<std::string> defined = call.args.words;
  std::erase_if(defined, [&](const std::string& name) { return !services.find(name); });
  if (!defined.empty()) {
    TRY(const auto needed, named_services(known.project, defined, Dependencies::kIncluded));
    names.insert(needed.begin(), needed.end());
  }
  const StartOptions options{.services = {names.begin(), names.end()},
                             .requires_containers = true,
                             .timeout_seconds = static_cast<int>(call.args.number("wait-timeout"))};
  TRYV(start_services(call.api, known.project, options));
  if (call.args.on("wait"))
    TRYV(wait_until_up(call.api, known.project, options.services, options.timeout_seconds));
  return 0;
}

Result<int> restart_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(std::vector<Container> all, chosen(call, known));
  const YamlNode& services = known.project.section("services");
  if (!call.args.words.empty() && !call.args.on("no-deps")) {
    for (const Container& container : known.containers) {
      const YamlNode* own = services.find(container.service);
      const YamlNode* needed = own ? own->find("depends_on") : nullptr;
      const bool follows =
          needed && std::ranges::any_of(needed->entries, [&](const YamlEntry& dependency) {
            return is_on(dependency.value, "restart") &&
                   std::ranges::find(call.args.words, dependency.key) != call.args.words.end();
          });
      const bool is_known = std::ranges::find(all, container.id, &Container::id) != all.end();
      if (follows && !is_known && !container.is_one_off && container.state == "running")
        all.push_back(container);
    }
  }
  TRYV(stop_all(call.api, all, services, call.args.get("timeout")));
  for (const std::string& name : in_order(services)) {
    for (const Container& container : all) {
      if (container.service == name) TRYV(start_container(call.api, container, known.project));
    }
  }
  for (const Container& container : all) {
    if (!services.find(container.service)) TRYV(start_container(call.api, container, known.project));
  }
  return 0;
}

Result<int> kill_command(Call& call) {
  if (call.args.on("remove-orphans")) TRYV(remove_orphans(call));
  const std::string signal = call.args.get("signal");
  return for_each(call, "kill?signal=" + url_encode(signal), {"running", "paused", "restarting"}, "Killed");
}
Result<int> pause_command(Call& call) { return for_each(call, "pause", {"running"}, "Paused"); }
Result<int> unpause_command(Call& call) { return for_each(call, "unpause", {"paused"}, "Unpaused"); }

Result<int> rm_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(std::vector<Container> all, chosen(call, known));
  if (call.args.on("stop")) {
    TRYV(stop_all(call.api, all, known.project.section("services"), ""));
  } else {
    std::erase_if(all, [](const Container& container) {
      return container.state == "running" || container.state == "paused";
    });
  }
  if (all.empty()) {
    std::fputs("No stopped containers\n", stderr);
    return 0;
  }
  if (!call.args.on("force")) {
    std::string names;
    for (const Container& container : all) names += (names.empty() ? "" : ", ") + container.name;
    std::fprintf(stderr, "? Going to remove %s (y/N) ", names.c_str());
    const int answer = std::getchar();
    if (answer != 'y' && answer != 'Y') return 0;
  }
  TRYV(all_at_once(all, [&](const Container& container) {
    return remove_container(call.api, container, call.args.on("volumes"));
  }));
  return 0;
}

}  // namespace panal::compose
