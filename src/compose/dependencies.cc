#include "compose/dependencies.h"

#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

// A depth-first search with an explicit stack, because a chain of dependencies can be as long as the file.
class DependencySearch {
 public:
  DependencySearch(const YamlNode& services, DependencyEdges edges) : edges_(edges) {
    for (const YamlEntry& entry : services.entries) vertices_.emplace(entry.key, Vertex{&entry});
  }

  // Appends the service to the order after everything that it depends on, unless it is already there.
  void visit(const std::string& name) {
    enter(name);
    while (!path_.empty()) {
      Vertex& current = *path_.back();
      const YamlNode* dependencies = current.service->value.find("depends_on");
      if (!dependencies || current.next_dependency == dependencies->entries.size()) {
        current.state = State::kDone;
        order_.names.push_back(current.service->key);
        path_.pop_back();
        continue;
      }
      const YamlEntry& dependency = dependencies->entries[current.next_dependency++];
      if (edges_ == DependencyEdges::kAll || dependency.value.text_of("condition") != "service_started")
        enter(dependency.key);
    }
  }

  ServiceOrder take_order() { return std::move(order_); }

 private:
  enum class State { kNew, kOnPath, kDone };
  struct Vertex {
    const YamlEntry* service = nullptr;
    State state = State::kNew;
    size_t next_dependency = 0;
  };

  // Pushes an unvisited service onto the path. A service that is already on the path closes a cycle.
  // Undefined services are ignored.
  void enter(const std::string& name) {
    const auto found = vertices_.find(name);
    if (found == vertices_.end()) return;
    Vertex& vertex = found->second;
    if (vertex.state == State::kNew) {
      vertex.state = State::kOnPath;
      path_.push_back(&vertex);
    } else if (vertex.state == State::kOnPath && order_.cycle.empty()) {
      for (auto step = std::ranges::find(path_, &vertex); step != path_.end(); ++step)
        order_.cycle.push_back((*step)->service->key);
      order_.cycle.push_back(name);
    }
  }

  DependencyEdges edges_;
  std::unordered_map<std::string_view, Vertex> vertices_;
  std::vector<Vertex*> path_;
  ServiceOrder order_;
};

Condition parse_dependency_condition(std::string_view text) {
  if (text == "service_healthy") return Condition::kHealthy;
  return text == "service_completed_successfully" ? Condition::kCompleted : Condition::kStarted;
}

}  // namespace

std::vector<Dependency> dependencies_of(const YamlNode& service) {
  std::vector<Dependency> out;
  for (const YamlEntry& entry : field_or_empty(service, "depends_on").entries) {
    Dependency& dependency = out.emplace_back(entry.key);
    dependency.condition = parse_dependency_condition(entry.value.text_of("condition"));
    dependency.is_required = entry.value.text_of("required") != "false";
    dependency.restart = entry.value.text_of("restart") == "true";
  }
  return out;
}

std::vector<Dependency> parse_depends_on_label(std::string_view text) {
  std::vector<Dependency> out;
  for (const std::string& item : split(text, ',')) {
    std::vector<std::string> parts = split(item, ':');
    // Early releases of Compose 2 wrote fewer parts, and always restarted dependent services.
    parts.resize(3);
    if (parts[0].empty()) continue;
    out.push_back({.service = parts[0],
                   .condition = parse_dependency_condition(parts[1]),
                   .restart = parts[2] != "false"});
  }
  return out;
}

std::vector<std::string> namespace_owners(const YamlNode& service) {
  std::vector<std::string> out;
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    const std::string mode = service.text_of(field);
    if (mode.starts_with("service:")) out.push_back(mode.substr(8));
  }
  return out;
}

ServiceOrder order_services(const YamlNode& services, DependencyEdges edges) {
  DependencySearch search(services, edges);
  for (const YamlEntry& entry : services.entries) search.visit(entry.key);
  return search.take_order();
}

std::vector<std::string> dependency_order(const YamlNode& services) {
  return order_services(services, DependencyEdges::kAll).names;
}

}  // namespace panal::compose
