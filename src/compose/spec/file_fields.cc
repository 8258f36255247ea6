// The fields of the top level and of networks, volumes, secrets and configs. The order is that of Docker
// Compose, and the config hash depends on it.
#include "compose/spec/service_fields.h"

namespace panal::compose {
namespace {

constexpr Field kIpamConfig[] = {
    {.name = "subnet"},
    {.name = "gateway"},
    {.name = "ip_range"},
    {.name = "aux_addresses", .type = FieldType::kMapping},
};
constexpr Field kIpam[] = {
    {.name = "driver"},
    {.name = "config", .type = FieldType::kObjectList, .fields = kIpamConfig},
    {.name = "options", .type = FieldType::kMapping, .is_hashed = false},
};
constexpr Field kNetworkFields[] = {
    {.name = "name"},
    {.name = "driver"},
    {.name = "driver_opts", .type = FieldType::kMapping},
    {.name = "ipam", .type = FieldType::kObject, .fields = kIpam, .emit = Emit::kAlways},
    {.name = "external", .type = FieldType::kExternal},
    {.name = "internal", .type = FieldType::kBool},
    {.name = "attachable", .type = FieldType::kBool},
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "enable_ipv4", .type = FieldType::kBool, .emit = Emit::kIfSet},
    {.name = "enable_ipv6", .type = FieldType::kBool, .emit = Emit::kIfSet},
};
constexpr Field kVolumeFields[] = {
    {.name = "name"},
    {.name = "driver"},
    {.name = "driver_opts", .type = FieldType::kMapping},
    {.name = "external", .type = FieldType::kExternal},
    {.name = "labels", .type = FieldType::kMapping},
};
constexpr Field kSecretFields[] = {
    {.name = "name"},
    {.name = "file", .type = FieldType::kPath},
    {.name = "environment"},
    {.name = "external", .type = FieldType::kExternal},
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "driver"},
    {.name = "driver_opts", .type = FieldType::kMapping},
    {.name = "template_driver"},
};
constexpr Field kConfigFields[] = {
    {.name = "name"},
    {.name = "file", .type = FieldType::kPath},
    {.name = "environment"},
    {.name = "content"},
    {.name = "external", .type = FieldType::kExternal},
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "template_driver"},
};
constexpr Field kModelFields[] = {
    {.name = "name"},
    {.name = "model", .is_required = true},
    {.name = "context_size", .type = FieldType::kInteger},
    {.name = "runtime_flags", .type = FieldType::kStringList},
};
constexpr Field kIncludeFields[] = {
    {.name = "path", .type = FieldType::kStringSet, .is_required = true},
    {.name = "project_directory"},
    {.name = "env_file", .type = FieldType::kStringSet},
};
constexpr Field kFileFields[] = {
    {.name = "version"},
    {.name = "name"},
    {.name = "include",
     .type = FieldType::kObjectList,
     .fields = kIncludeFields,
     .short_syntax = ShortSyntax::kInclude},
    {.name = "services", .type = FieldType::kObjectMap, .fields = kServiceFields},
    {.name = "networks", .type = FieldType::kObjectMap, .fields = kNetworkFields},
    {.name = "volumes", .type = FieldType::kObjectMap, .fields = kVolumeFields},
    {.name = "secrets", .type = FieldType::kObjectMap, .fields = kSecretFields},
    {.name = "configs", .type = FieldType::kObjectMap, .fields = kConfigFields},
    {.name = "models", .type = FieldType::kObjectMap, .fields = kModelFields},
};

}  // namespace

constinit const Fields kServiceSchema = kServiceFields;
constinit const Fields kNetworkSchema = kNetworkFields;
constinit const Fields kVolumeSchema = kVolumeFields;
constinit const Fields kFileSchema = kFileFields;

const Field* find_field(Fields fields, std::string_view name) {
  for (const Field& field : fields) {
    if (field.name.size() == name.size() && field.name == name) return &field;
  }
  return nullptr;
}

}  // namespace panal::compose
