// Describes the Compose file format, with one table of fields for each kind of object. The tables drive
// validation, the expansion of short syntax, merging, the output order and the config hash, so a new field is
// usually one new row.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

namespace panal::compose {

// The values that a field accepts, and their normalized form.
enum class FieldType : uint8_t {
  kString,
  kPath,          // a path; normalized to an absolute path
  kBuildContext,  // a path or a remote build context
  kBool,
  kInteger,
  kNumber,
  kCount,           // an integer, or "all" for -1
  kSize,            // "1m" or 1048576 becomes "1048576"
  kDuration,        // "90s" becomes "1m30s"
  kFileMode,        // 0440 becomes "0440"
  kFileModeNumber,  // 0440 becomes 288
  kStringSet,       // a string or a list of strings, without duplicates
  kStringList,      // a list of strings that may have duplicates
  kPathList,        // a path or a list of paths
  kMapping,         // a map, or a list of "KEY=VALUE"
  kEnvMapping,      // like kMapping, but a key without a value stays null
  kSshKeys,         // a map or a list; normalized to a list
  kBuildContexts,   // a map of names to build contexts
  kExtraHosts,      // a map or a list of "NAME:ADDRESS"; normalized to a sorted list
  kUlimits,         // a map of names to a number or to {soft, hard}
  kCommand,         // a list, or a string that is split with shell rules
  kHealthTest,      // a list, or a command line for the container's shell
  kExternal,        // a boolean or {name}
  kObject,
  kObjectList,
  kObjectMap,  // a map of names to objects
  kAny,
};

// When a field is written to the output and the config hash. An empty value is null, false, 0, "" or an empty
// collection.
enum class Emit : uint8_t { kIfNonEmpty, kIfSet, kAlways };

// Selects how a string is expanded where the field expects an object.
enum class ShortSyntax : uint8_t {
  kNone,
  kBuild,
  kDependency,  // a list of service names
  kDevice,
  kEnvFile,
  kExtends,
  kGpus,
  kInclude,
  kName,  // {source: NAME}; for a map, a list of its keys
  kPort,
  kSecret,
  kVolume,
};

struct Field {
  std::string_view name;
  FieldType type = FieldType::kString;
  std::span<const Field> fields = {};  // the schema of nested objects
  ShortSyntax short_syntax = ShortSyntax::kNone;
  // For a list of objects, the space-separated fields that identify an item. A later item replaces an earlier
  // one with the same identity. If this is empty, all items are kept.
  std::string_view merge_key = {};
  std::string_view allowed_values = {};  // space-separated; empty allows any value
  std::string_view hash_name = {};       // the key in the hash input, if it differs from `name`
  Emit emit = Emit::kIfNonEmpty;
  bool is_required = false;
  bool is_hashed = true;              // part of the config hash, by which `up` detects a change
  bool accepts_numbers = false;       // a number is converted to a string
  bool is_nullable = false;           // null means that the field is absent
  bool is_lenient_in_stacks = false;  // `docker stack deploy` ignores unknown keys in this object
};
using Fields = std::span<const Field>;

extern const Fields kFileSchema;  // the top level of a file
extern const Fields kServiceSchema;
extern const Fields kNetworkSchema;
extern const Fields kVolumeSchema;

const Field* find_field(Fields fields, std::string_view name);

}  // namespace panal::compose
