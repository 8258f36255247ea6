// What Docker Compose hashes to see whether a service, a network or a volume has changed: compact JSON in an
// order and with omissions of its own. The same text gives the same hash, so projects can change hands.
#pragma once
#include <string>

#include "base/yaml_tree.h"
#include "compose/spec/fields.h"

namespace panal::compose {

enum class HashVariant {
  kCompose2,  // writes `create_host_path` when it is true
  kCompose5,  // writes it when it is false, and includes `ipam.options`
  kPanal05,   // Panal up to 0.5.0 cleaned bind sources and dropped the mount options that did not apply
};

std::string service_hash_input(const YamlNode& service, HashVariant variant = HashVariant::kCompose2);
std::string network_hash_input(const YamlNode& network, HashVariant variant = HashVariant::kCompose2);
std::string volume_hash_input(const YamlNode& volume);

/// A JSON string as Go writes it.
std::string go_json_string(std::string_view text);

}  // namespace panal::compose
