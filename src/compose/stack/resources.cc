// Builds the requests that create the networks, secrets and configs of a stack.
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
    return fail(
        Code::kUnsupported,
        "networks." + key +
            ".driver: a bridge network cannot span nodes; omit the driver to create an overlay network");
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
