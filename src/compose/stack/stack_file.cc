#include "compose/stack/stack_file.h"

#include <algorithm>

#include "base/text.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

// Calls `transform` for every value at the dotted path. It descends into lists along the path, but not into a
// list at its end.
template <class Change>
void transform_at(YamlNode& node, std::string_view path, const Change& transform) {
  for (YamlNode& item : node.items) transform_at(item, path, transform);
  const size_t dot = path.find('.');
  YamlNode* child = node.find(path.substr(0, dot));
  if (child && dot == std::string_view::npos) transform(*child);
  if (child && dot != std::string_view::npos) transform_at(*child, path.substr(dot + 1), transform);
}

void make_integer(YamlNode& value) {
  if (parse_int(value.text)) value.kind = Kind::kInteger;
}

void make_string(YamlNode& value) { value.kind = Kind::kString; }

// Rewrites an ingress port that has a host address or a published range in the short syntax, because the long
// syntax of a stack file can express neither.
void shorten_ports(YamlNode& ports) {
  for (YamlNode& port : ports.items) {
    if (port.text_of("mode") == "ingress" &&
        (port.find("host_ip") || port.text_of("published").contains('-'))) {
      const std::string ip = port.text_of("host_ip");
      const std::string address = ip.empty() ? "" : ip.contains(':') ? "[" + ip + "]:" : ip + ":";
      port = YamlNode::string(address + port.text_of("published") + ":" + port.text_of("target") + "/" +
                              port.text_of("protocol"));
    }
  }
}

// Like the two functions below, this restores the short syntax, because stack files have no long syntax for
// the field. A value that the short syntax cannot express stays as it is.
void shorten_devices(YamlNode& devices) {
  for (YamlNode& device : devices.items) {
    if (device.find("target") && device.find("permissions"))
      device = YamlNode::string(device.text_of("source") + ":" + device.text_of("target") + ":" +
                                device.text_of("permissions"));
  }
}

// The short syntax is a list of names, each of which implies the condition service_started. Only the
// conditions decide whether it is used, so `required` and `restart` are lost.
void shorten_dependencies(YamlNode& dependencies) {
  const auto is_plain = [](const YamlEntry& entry) {
    return entry.value.text_of("condition") == "service_started";
  };
  if (!dependencies.is_map() || !std::ranges::all_of(dependencies.entries, is_plain)) return;
  YamlNode names = YamlNode::list();
  for (const YamlEntry& entry : dependencies.entries) names.items.push_back(YamlNode::string(entry.key));
  dependencies = std::move(names);
}

// In a stack file, a plain path means a required file in the format "raw".
void shorten_env_files(YamlNode& files) {
  for (YamlNode& file : files.items) {
    if (file.text_of("format") == "raw" && file.text_of("required") == "true")
      file = YamlNode::string(file.text_of("path"));
  }
}

void rewrite_service(YamlNode& service) {
  transform_at(service, "ports", shorten_ports);
  transform_at(service, "devices", shorten_devices);
  transform_at(service, "depends_on", shorten_dependencies);
  transform_at(service, "env_file", shorten_env_files);
  // Without quotes, a mode such as 0440 is an octal number.
  for (const char* path : {"ports.published", "secrets.mode", "configs.mode", "volumes.tmpfs.size"})
    transform_at(service, path, make_integer);
  for (const char* path : {"deploy.resources.limits.cpus", "deploy.resources.reservations.cpus"})
    transform_at(service, path, make_string);
}

}  // namespace

YamlNode to_stack_file(YamlNode model) {
  // A stack gets its name from the command line, not from the file.
  model.erase("name");
  model.entries.insert(model.entries.begin(), YamlEntry{"version", {}, YamlNode::string("3.13")});
  if (YamlNode* services = model.find("services")) {
    for (YamlEntry& service : services->entries) rewrite_service(service.value);
  }
  return model;
}

}  // namespace panal::compose
