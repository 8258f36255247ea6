// Builds the requests that create the networks, secrets and configs of a stack.
#include <algorithm>

#include "base/json_path.h"
#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/stack/stack.h"

namespace panal::compose {

std::string scoped_name(const std::string& stack, const std::string& key) { return stack + "_" + key; }

static JsonObject stack_resource_labels(const YamlNode& resource, const std::string& stack) {
  JsonObject out = to_string_map(resource.find("labels"));
  out[kStackLabel] = stack;
  return out;
}

Result<JsonObject> make_stack_network_request(const Project& project, const std::string& stack,
                                              const std::string& key) {
  const YamlNode& network = *project.section("networks").find(key);
  const std::string driver = network.find("driver") ? network.text_of("driver") : "overlay";
  if (driver == "bridge")
    return fail(Code::kUnsupported,
                "networks." + key +
                    ".driver: a bridge network cannot span nodes; omit the driver to create an overlay "
                    "network, and remove any com.docker.network.bridge.* from driver_opts");
  JsonObject out{{"Name", network.text_of("name")},
                 {"Driver", driver},
                 {"Options", to_string_map(network.find("driver_opts"))},
                 {"Internal", is_enabled(network, "internal")},
                 {"Attachable", is_enabled(network, "attachable")},
                 {"Labels", stack_resource_labels(network, stack)}};
  if (network.find("enable_ipv6")) out["EnableIPv6"] = is_enabled(network, "enable_ipv6");
  const YamlNode* ipam = network.find("ipam");
  if (!ipam) return out;
  JsonArray ranges;
  for (const YamlNode& range : field_or_empty(*ipam, "config").items) {
    JsonObject entry{{"Subnet", range.text_of("subnet")}};
    if (range.find("gateway")) entry["Gateway"] = range.text_of("gateway");
    if (range.find("ip_range")) entry["IPRange"] = range.text_of("ip_range");
    ranges.push_back(std::move(entry));
  }
  out["IPAM"] = JsonObject{{"Driver", ipam->find("driver") ? ipam->text_of("driver") : "default"},
                           {"Config", std::move(ranges)}};
  return out;
}

std::vector<std::string> diff_network_options(const Json& existing, const Json& request) {
  constexpr std::pair<const char*, const char*> kValues[] = {{"Driver", "driver"},
                                                             {"Internal", "internal"},
                                                             {"Attachable", "attachable"},
                                                             {"EnableIPv6", "enable_ipv6"}};
  std::vector<std::string> names;
  for (const auto& [key, name] : kValues)
    if (find_at(request, {key}) && string_at(request, {key}) != string_at(existing, {key}))
      names.emplace_back(name);
  // The daemon adds options and addresses of its own.
  if (!std::ranges::includes(string_map_at(existing, {"Options"}), string_map_at(request, {"Options"})))
    names.emplace_back("driver_opts");
  auto labels = string_map_at(request, {"Labels"});
  labels.erase(kStackLabel);
  if (!std::ranges::includes(string_map_at(existing, {"Labels"}), labels)) names.emplace_back("labels");
  const auto exists = [&existing](const Json& wanted) {
    return string_at(wanted, {"Subnet"}).empty() ||
           std::ranges::any_of(array_at(existing, {"IPAM", "Config"}), [&wanted](const Json& range) {
             return std::ranges::includes(string_map_at(range, {}), string_map_at(wanted, {}));
           });
  };
  if (!std::ranges::all_of(array_at(request, {"IPAM", "Config"}), exists)) names.emplace_back("ipam");
  return names;
}

JsonObject make_stack_file_request(const Project& project, const std::string& stack, std::string_view section,
                                   const std::string& key, std::string_view content) {
  const YamlNode& file = *project.section(section).find(key);
  JsonObject out{{"Name", file.text_of("name")},
                 {"Labels", stack_resource_labels(file, stack)},
                 {"Data", base64_encode(content)}};
  if (file.find("driver"))
    out["Driver"] =
        JsonObject{{"Name", file.text_of("driver")}, {"Options", to_string_map(file.find("driver_opts"))}};
  if (file.find("template_driver")) out["Templating"] = JsonObject{{"Name", file.text_of("template_driver")}};
  return out;
}

}  // namespace panal::compose
