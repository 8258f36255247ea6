#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"
#include "compose/print/config_hash.h"

namespace panal::compose {
namespace {

JsonObject labels(const Project& project, const YamlNode& resource, const std::string& kind,
                  const std::string& key, const std::string& hash) {
  JsonObject out = pairs_of(resource.find("labels"));
  out[label::kProject] = project.name;
  out[label::kVersion] = label::kHashedAs;
  out[label::kHash] = hash;
  out[kind] = key;
  return out;
}

Json address_ranges(const YamlNode& ipam) {
  JsonArray out;
  const YamlNode* all = ipam.find("config");
  if (!all) return out;
  for (const YamlNode& range : all->items) {
    JsonObject one;
    for (const auto& [field, name] :
         {std::pair("subnet", "Subnet"), std::pair("ip_range", "IPRange"), std::pair("gateway", "Gateway")}) {
      if (range.find(field)) one[name] = range.text_of(field);
    }
    if (range.find("aux_addresses")) one["AuxiliaryAddresses"] = pairs_of(range.find("aux_addresses"));
    out.push_back(std::move(one));
  }
  return out;
}

}  // namespace

JsonObject network_request(const Project& project, const std::string& key, const Digest& digest) {
  const YamlNode& network = *project.section("networks").find(key);
  JsonObject out{{"Name", network.text_of("name")},
                 {"Options", pairs_of(network.find("driver_opts"))},
                 {"Labels", labels(project, network, label::kNetwork, key, digest(hashed_network(network)))}};
  if (network.find("driver")) out["Driver"] = network.text_of("driver");
  for (const auto& [field, name] :
       {std::pair("internal", "Internal"), std::pair("attachable", "Attachable"),
        std::pair("enable_ipv4", "EnableIPv4"), std::pair("enable_ipv6", "EnableIPv6")}) {
    if (network.find(field)) out[name] = is_on(network, field);
  }
  if (const YamlNode* ipam = network.find("ipam"))
    out["IPAM"] = JsonObject{{"Driver", ipam->find("driver") ? ipam->text_of("driver") : "default"},
                             {"Config", address_ranges(*ipam)},
                             {"Options", pairs_of(ipam->find("options"))}};
  return out;
}

bool is_current_network(const Project& project, const std::string& key, const std::string& hash,
                        const Digest& digest) {
  const YamlNode& network = *project.section("networks").find(key);
  return hash == digest(hashed_network(network)) ||
         hash == digest(hashed_network(network, HashedAs::kCompose5));
}

JsonObject volume_request(const Project& project, const std::string& key, const Digest& digest) {
  const YamlNode& volume = *project.section("volumes").find(key);
  JsonObject out{{"Name", volume.text_of("name")},
                 {"DriverOpts", pairs_of(volume.find("driver_opts"))},
                 {"Labels", labels(project, volume, label::kVolume, key, digest(hashed_volume(volume)))}};
  if (volume.find("driver")) out["Driver"] = volume.text_of("driver");
  return out;
}

}  // namespace panal::compose
