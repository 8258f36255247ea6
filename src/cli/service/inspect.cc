// service inspect, for people with --pretty.
#include <cstdio>

#include "cli/format/inspect.h"
#include "cli/format/json.h"
#include "cli/format/values.h"
#include "cli/service/commands.h"
#include "cli/service/spec.h"

namespace panal::cli {

namespace {

using Path = std::initializer_list<std::string_view>;

class Page {
 public:
  explicit Page(const Json& service) : service_(service) {}

  std::string text() {
    out_ = "\n";
    add("ID:\t\t" + at({"ID"}));
    add("Name:\t\t" + at({"Spec", "Name"}));
    labels();
    mode();
    update_status();
    placement();
    rollout({"Spec", "UpdateConfig"}, "UpdateConfig:", "Update order:      ");
    rollout({"Spec", "RollbackConfig"}, "RollbackConfig:", "Rollback order:    ");
    container();
    resources();
    networks();
    endpoint();
    return out_ + "\n";
  }

 private:
  std::string at(Path path) const { return text_at(service_, path); }
  void add(const std::string& line) { out_ += line + "\n"; }
  static std::string words(const JsonArray& all) {
    std::string out;
    for (const auto& word : all) out += str(word) + " ";
    return out;
  }
  static std::string in_brackets(const JsonArray& all) {
    std::string out = words(all);
    if (!out.empty()) out.pop_back();
    return "[" + out + "]";
  }

  void labels() {
    const auto& all = object_at(service_, {"Spec", "Labels"});
    if (all.empty()) return;
    add("Labels:");
    for (const auto& label : split(labels_text(all), ',')) add(" " + label);
  }

  void mode() {
    const Json* replicated = find_at(service_, {"Spec", "Mode", "Replicated"});
    const bool global = find_at(service_, {"Spec", "Mode", "Global"}) != nullptr;
    add("Service Mode:" + std::string(global ? "\tGlobal" : replicated ? "\tReplicated" : ""));
    if (replicated) add(" Replicas:\t" + text_at(*replicated, {"Replicas"}));
  }

  void update_status() {
    if (at({"UpdateStatus", "State"}).empty()) return;
    add("UpdateStatus:\n State:\t\t" + at({"UpdateStatus", "State"}));
    if (const std::string time = at({"UpdateStatus", "StartedAt"}); !time.empty())
      add(" Started:\t" + lower(since(time)) + " ago");
    if (const std::string time = at({"UpdateStatus", "CompletedAt"}); !time.empty())
      add(" Completed:\t" + lower(since(time)) + " ago");
    add(" Message:\t" + at({"UpdateStatus", "Message"}));
  }

  void placement() {
    add("Placement:");
    const Json* found = find_at(service_, {"Spec", "TaskTemplate", "Placement"});
    if (!found) return;
    if (const auto& all = array_at(*found, {"Constraints"}); !all.empty())
      add(" Constraints:\t" + in_brackets(all));
    JsonArray spreads;
    for (const auto& wish : array_at(*found, {"Preferences"}))
      spreads.push_back(Json("spread=" + text_at(wish, {"Spread", "SpreadDescriptor"})));
    if (!spreads.empty()) add(" Preferences:   " + in_brackets(spreads));
    if (const int64_t most = number_at(*found, {"MaxReplicas"}))
      add(" Max Replicas Per Node:   " + std::to_string(most));
  }

  void rollout(Path path, const char* title, const char* order) {
    const Json* block = find_at(service_, path);
    if (!block || !block->is_object()) return;
    add(std::string(title) + "\n Parallelism:\t" + std::to_string(number_at(*block, {"Parallelism"})));
    if (const int64_t delay = number_at(*block, {"Delay"})) add(" Delay:\t\t" + go_duration(Duration(delay)));
    add(" On failure:\t" + text_at(*block, {"FailureAction"}));
    if (const int64_t monitor = number_at(*block, {"Monitor"}))
      add(" Monitoring Period: " + go_duration(Duration(monitor)));
    const std::string ratio = text_at(*block, {"MaxFailureRatio"});
    add(" Max failure ratio: " + (ratio.empty() || ratio == "0E0" ? "0" : ratio));
    add(" " + std::string(order) + text_at(*block, {"Order"}));
  }

  void container() {
    const Json* found = find_at(service_, {"Spec", "TaskTemplate", "ContainerSpec"});
    if (!found) return;
    const Json& c = *found;
    add("ContainerSpec:\n Image:\t\t" + text_at(c, {"Image"}));
    for (const auto& [key, title] : {std::pair{"Args", " Args:\t\t"}, {"Env", " Env:\t\t"}})
      if (const auto& all = array_at(c, {key}); !all.empty()) add(title + words(all));
    if (const std::string dir = text_at(c, {"Dir"}); !dir.empty()) add(" Dir:\t\t" + dir);
    const std::string init = text_at(c, {"Init"});
    add(" Init:\t\t" + (init.empty() ? "false" : init));
    if (const std::string user = text_at(c, {"User"}); !user.empty()) add(" User: " + user);
    capabilities(c);
    if (const auto& all = object_at(c, {"Sysctls"}); !all.empty()) {
      add("SysCtls:");
      for (const auto& [key, value] : all) add(" " + std::string(key) + ": " + str(value));
    }
    if (const auto& all = array_at(c, {"Ulimits"}); !all.empty()) {
      add("Ulimits:");
      for (const auto& limit : all)
        add(" " + text_at(limit, {"Name"}) + ": " + text_at(limit, {"Soft"}) + ":" +
            text_at(limit, {"Hard"}));
    }
    files(c);
    log_driver();
  }

  void capabilities(const Json& c) {
    const auto &more = array_at(c, {"CapabilityAdd"}), &less = array_at(c, {"CapabilityDrop"});
    if (more.empty() && less.empty()) return;
    const auto list = [](const JsonArray& all) {
      std::vector<std::string> names;
      for (const auto& name : all) names.push_back(str(name));
      return join(names, ", ");
    };
    add("Capabilities:");
    if (!more.empty()) add(" Add: " + list(more));
    if (!less.empty()) add(" Drop: " + list(less));
  }

  void files(const Json& c) {
    if (const auto& mounts = array_at(c, {"Mounts"}); !mounts.empty()) {
      add("Mounts:");
      for (const auto& m : mounts) {
        const std::string read_only = text_at(m, {"ReadOnly"});
        add(" Target:\t" + text_at(m, {"Target"}) + "\n  Source:\t" + text_at(m, {"Source"}) +
            "\n  ReadOnly:\t" + (read_only.empty() ? "false" : read_only) + "\n  Type:\t\t" +
            text_at(m, {"Type"}));
      }
    }
    for (const auto& [key, name] : {std::pair{"Configs", "ConfigName"}, {"Secrets", "SecretName"}})
      if (const auto& all = array_at(c, {key}); !all.empty()) {
        add(std::string(key) + ":");
        for (const auto& file : all)
          add(" Target:\t" + text_at(file, {"File", "Name"}) + "\n  Source:\t" + text_at(file, {name}));
      }
  }

  void log_driver() {
    const Json* driver = find_at(service_, {"Spec", "TaskTemplate", "LogDriver"});
    if (!driver || !driver->is_object()) return;
    add("Log Driver:\n Name:\t\t" + text_at(*driver, {"Name"}));
    const auto& options = object_at(*driver, {"Options"});
    if (!options.empty()) add(" LogOpts:");
    for (const auto& [key, value] : options) add("  " + std::string(key) + ":       " + str(value));
    add("");
  }

  void resources() {
    add("Resources:");
    for (const auto& [key, title] : {std::pair{"Reservations", " Reservations:"}, {"Limits", " Limits:"}}) {
      const Json* part = find_at(service_, {"Spec", "TaskTemplate", "Resources", key});
      if (!part || !part->is_object() || part->get_object().empty()) continue;
      add(title);
      char cpus[32];
      std::snprintf(cpus, sizeof cpus, "%g", static_cast<double>(number_at(*part, {"NanoCPUs"})) / 1e9);
      if (number_at(*part, {"NanoCPUs"})) add("  CPU:\t\t" + std::string(cpus));
      if (const int64_t bytes = number_at(*part, {"MemoryBytes"}))
        add("  Memory:\t" + memory_text(static_cast<double>(bytes)));
      if (const int64_t pids = number_at(*part, {"Pids"})) add("  PIDs:\t\t" + std::to_string(pids));
    }
  }

  void networks() {
    const auto& all = array_at(service_, {"Spec", "TaskTemplate", "Networks"});
    if (all.empty()) return;
    out_ += "Networks:";
    for (const auto& network : all) out_ += " " + text_at(network, {"Target"});
    add(" ");
  }

  void endpoint() {
    const std::string mode = at({"Spec", "EndpointSpec", "Mode"});
    add("Endpoint Mode:\t" + mode);
    const auto& ports = array_at(service_, {"Endpoint", "Ports"});
    if (!ports.empty()) add("Ports:");
    for (const auto& port : ports)
      add(" PublishedPort = " + std::to_string(number_at(port, {"PublishedPort"})) + "\n  Protocol = " +
          text_at(port, {"Protocol"}) + "\n  TargetPort = " + text_at(port, {"TargetPort"}) +
          "\n  PublishMode = " + text_at(port, {"PublishMode"}));
    if (!ports.empty()) out_.insert(out_.size() - 1, " ");
    health();
  }

  void health() {
    const Json* check = find_at(service_, {"Spec", "TaskTemplate", "ContainerSpec", "Healthcheck"});
    if (!check || !check->is_object()) return;
    add(" Healthcheck:");
    for (const auto& [key, title] : {std::pair{"Interval", "Interval"},
                                     {"Retries", "Retries"},
                                     {"StartPeriod", "StartPeriod"},
                                     {"Timeout", "Timeout"}}) {
      const int64_t value = number_at(*check, {key});
      if (value)
        add("  " + std::string(title) + " = " +
            (std::string_view(key) == "Retries" ? std::to_string(value) : go_duration(Duration(value))));
    }
    const auto& test = array_at(*check, {"Test"});
    if (!test.empty()) add("  Tests:");
    for (const auto& word : test) add("\t Test = " + str(word));
  }

  const Json& service_;
  std::string out_;
};

// Networks by their names, which the spec has as ids.
void name_networks(Session& s, Json& service) {
  JsonObject& task = inner_object(inner_object(service.as_object(), "Spec"), "TaskTemplate");
  JsonArray networks = array_at(task, {"Networks"});
  for (Json& network : networks) {
    const auto found = s.engine.get("/networks/" + text_at(network, {"Target"}));
    if (found) network.as_object()["Target"] = text_at(*found, {"Name"});
  }
  task["Networks"] = std::move(networks);
}

}  // namespace

Result<int> inspect_services(Session& s) {
  const auto lookup = [&](const std::string& name) -> Result<Json> {
    auto service = s.engine.get(service_path(name, "?insertDefaults=true"));
    if (!service && service.error().code == Code::kNotFound)
      return fail(Code::kNotFound, "Error: no such service: " + name);
    return service;
  };
  if (!s.args.on("pretty")) return inspect(s, lookup, SecondTry::kNo);
  if (s.args.has("format"))
    return fail(Code::kInvalid, "--format is incompatible with human friendly format");
  for (const auto& name : s.args.words) {
    TRY(Json service, lookup(name));
    name_networks(s, service);
    std::fputs(harmless(Page(service).text()).c_str(), stdout);
  }
  return 0;
}

}  // namespace panal::cli
