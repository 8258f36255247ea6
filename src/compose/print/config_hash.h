// Produces the text that Docker Compose hashes to detect changes to a service, network or volume. It is
// compact JSON with Compose's field order and omission rules. The text must match byte for byte, or switching
// between the two tools would recreate containers.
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

// Returns a JSON string with the escapes of Go's encoding/json.
std::string go_json_string(std::string_view text);

}  // namespace panal::compose
