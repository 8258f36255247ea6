// Builds the requests that create a project's networks and volumes on a single host.
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"
#include "compose/print/config_hash.h"

namespace panal::compose {
namespace {

JsonObject resource_labels(const Project& project, const YamlNode& resource, const std::string& key_label,
                           const std::string& key, const std::string& hash) {
  JsonObject out = to_string_map(resource.find("labels"));
  out[label::kProject] = project.name;
  out[label::kVersion] = label::kComposeVersion;
  out[label::kConfigHash] = hash;
  out[key_label] = key;
  return out;
}

Json ipam_config(const YamlNode& ipam) {
  JsonArray out;
  for (const YamlNode& range : field_or_empty(ipam, "config").items) {
    JsonObject entry;
    for (const auto& [field, name] :
         {std::pair("subnet", "Subnet"), std::pair("ip_range", "IPRange"), std::pair("gateway", "Gateway")}) {
      if (range.find(field)) entry[name] = range.text_of(field);
    }
    if (range.find("aux_addresses")) entry["AuxiliaryAddresses"] = to_string_map(range.find("aux_addresses"));
    out.push_back(std::move(entry));
  }
  return out;
}

}  // namespace

JsonObject make_network_request(const Project& project, const std::string& key, const Digest& digest) {
  const YamlNode& network = *project.section("networks").find(key);
  JsonObject out{{"Name", network.text_of("name")},
                 {"Options", to_string_map(network.find("driver_opts"))},
                 {"Labels", resource_labels(project, network, label::kNetwork, key,
                                            digest(network_hash_input(network)))}};
  if (network.find("driver")) out["Driver"] = network.text_of("driver");
  for (const auto& [field, name] :
       {std::pair("internal", "Internal"), std::pair("attachable", "Attachable"),
        std::pair("enable_ipv4", "EnableIPv4"), std::pair("enable_ipv6", "EnableIPv6")}) {
    if (network.find(field)) out[name] = is_enabled(network, field);
  }
  if (const YamlNode* ipam = network.find("ipam"))
    out["IPAM"] = JsonObject{{"Driver", ipam->find("driver") ? ipam->text_of("driver") : "default"},
                             {"Config", ipam_config(*ipam)},
                             {"Options", to_string_map(ipam->find("options"))}};
  return out;
}

bool is_current_network(const Project& project, const std::string& key, const std::string& hash,
                        const Digest& digest) {
  const YamlNode& network = *project.section("networks").find(key);
  return hash == digest(network_hash_input(network)) ||
         hash == digest(network_hash_input(network, HashVariant::kCompose5));
}

JsonObject make_volume_request(const Project& project, const std::string& key, const Digest& digest) {
  const YamlNode& volume = *project.section("volumes").find(key);
  JsonObject out{
      {"Name", volume.text_of("name")},
      {"DriverOpts", to_string_map(volume.find("driver_opts"))},
      {"Labels", resource_labels(project, volume, label::kVolume, key, digest(volume_hash_input(volume)))}};
  if (volume.find("driver")) out["Driver"] = volume.text_of("driver");
  return out;
}

}  // namespace panal::compose
