// What may stand in a compose file: one table for each kind of object. From it follow what is refused, how
// short forms become long ones, how files are merged, in which order a project is printed, and what its hash
// covers.
#pragma once
#include <cstdint>
#include <span>
#include <string_view>

namespace panal::compose {

/// What a value may be, and what it becomes.
enum class FieldType : uint8_t {
  kString,
  kPath,          // text; a whole path afterwards
  kBuildContext,  // a path, or where a repository is
  kBool,
  kInteger,  // a whole number
  kNumber,
  kCount,           // a whole number, or "all", which is -1
  kSize,            // "1m", 1048576 -> "1048576"
  kDuration,        // "90s" -> "1m30s"
  kFileMode,        // 0440 -> "0440"
  kFileModeNumber,  // 0440 -> 288
  kStringSet,       // one text or a list; of equal ones the first stays
  kStringList,      // a list whose texts may repeat
  kPathList,        // as kTexts
  kMapping,         // a map, or a list of "a=b"
  kEnvMapping,      // the same; a name alone has no value yet
  kSshKeys,         // the same, written as a list
  kBuildContexts,   // a map of names to kBuildContext
  kExtraHosts,      // a map, or a list of "name:address", written as a sorted list
  kUlimits,         // a map of names to a number or {soft, hard}
  kCommand,         // a list, or one text that is split as by a shell
  kHealthTest,      // a list, or one text for the container's shell
  kExternal,        // a boolean, or {name}
  kObject,
  kObjectList,  // a list of objects
  kObjectMap,   // a map of names to objects
  kAny,
};

/// When a value that says nothing (null, false, 0, "", empty) is written.
enum class Emit : uint8_t { kIfNonEmpty, kIfSet, kAlways };

/// What one text stands for in place of an object.
enum class ShortSyntax : uint8_t {
  kNone,
  kBuild,
  kDependency,  // in a list of names
  kDevice,
  kEnvFile,
  kExtends,
  kGpus,
  kInclude,
  kName,  // {source: NAME}; in a list for a map, the map's keys
  kPort,
  kSecret,
  kVolumeSchema,
};

struct Field {
  std::string_view name;
  FieldType type = FieldType::kString;
  std::span<const Field> fields = {};  // of objects
  ShortSyntax short_syntax = ShortSyntax::kNone;
  /// Of objects in a list: a later one that is the same in these replaces an earlier one. None: all stay.
  std::string_view merge_key = {};
  std::string_view allowed_values = {};  // the only ones allowed
  std::string_view hash_name = {};       // its name in the hash, where it has another
  Emit emit = Emit::kIfNonEmpty;
  bool is_required = false;
  bool is_hashed = true;
  bool accepts_numbers = false;       // where text is wanted
  bool is_nullable = false;           // null means that the field is absent
  bool is_lenient_in_stacks = false;  // `docker stack deploy` ignores unknown keys in this object
};
using Fields = std::span<const Field>;

extern const Fields kFileSchema;  // a whole file
extern const Fields kServiceSchema;
extern const Fields kNetworkSchema;
extern const Fields kVolumeSchema;

const Field* find_field(Fields fields, std::string_view name);

}  // namespace panal::compose
