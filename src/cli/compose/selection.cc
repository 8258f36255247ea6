#include "cli/compose/selection.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {

// Nothing on this machine may mean that `up --swarm` made it.
static void tell_of_stack(const Api& api, const std::string& name) {
  const auto services = get(api, "/services?" + with_labels({kStackLabel + "=" + name}));
  if (!services || !services->is_array() || services->get_array().empty()) return;
  warn(name + " is deployed as a swarm stack. Use `panal stack ps " + name +
       "` to list its tasks, `panal service logs` to read their logs, and `panal compose down --swarm` to "
       "remove it");
}

Result<Known> known_project(Call& call) {
  Known out;
  auto project = compose::project_of(call, call.args.words);
  if (project) {
    out.project = std::move(*project);
  } else {
    const bool is_named = !call.wish.name.empty() || call.wish.shell.contains("COMPOSE_PROJECT_NAME");
    if (!is_named || project.error().code != Code::kNotFound || !call.wish.files.empty())
      return fail(project.error());
    out.project.name = call.wish.name.empty() ? call.wish.shell.at("COMPOSE_PROJECT_NAME") : call.wish.name;
    out.has_files = false;
  }
  TRY(out.containers, containers_of(call.api, out.project.name));
  if (out.containers.empty() && !call.args.on("swarm")) tell_of_stack(call.api, out.project.name);
  return out;
}

Result<std::vector<std::string>> named_services(const Project& project, const std::vector<std::string>& names,
                                                Dependencies dependencies) {
  const YamlNode& services = project.section("services");
  std::set<std::string> wanted;
  std::vector<std::string> open = names;
  while (!open.empty()) {
    const std::string name = open.back();
    open.pop_back();
    const YamlNode* service = find_sorted(services, name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!wanted.insert(name).second || dependencies == Dependencies::kLeftOut) continue;
    const YamlNode* all = service->find("depends_on");
    for (const YamlEntry& dependency : all ? all->entries : std::vector<YamlEntry>()) {
      if (find_sorted(services, dependency.key)) open.push_back(dependency.key);
    }
  }
  std::vector<std::string> out = in_order(services);
  std::erase_if(out, [&](const std::string& name) { return !names.empty() && !wanted.contains(name); });
  return out;
}

Result<std::vector<Container>> chosen(Call& call, const Known& known) {
  const std::vector<std::string>& names = call.args.words;
  for (const std::string& name : names) {
    const bool has_container =
        std::ranges::find(known.containers, name, &Container::service) != known.containers.end();
    if (!has_container && !known.project.section("services").find(name))
      return fail(Code::kNotFound, "no such service: " + name);
  }
  std::vector<Container> out = known.containers;
  std::erase_if(out, [&](const Container& container) {
    return container.is_one_off ||
           (!names.empty() && std::ranges::find(names, container.service) == names.end());
  });
  return out;
}

Result<Container> one_of(Call& call, const Known& known, const std::string& service) {
  const auto index = call.args.number("index");
  for (const Container& container : known.containers) {
    if (container.service != service || container.is_one_off) continue;
    if (index ? container.number == index : container.state == "running") return container;
  }
  return fail(Code::kNotFound, "service \"" + service + "\" is not running" +
                                   (index ? " container #" + std::to_string(index) : ""));
}

}  // namespace panal::compose
