// Defines commands, flags and parsed arguments. Parsing, help, shell completion and the CLI reference are all
// derived from the same command tables.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::cli {

// The type of a flag's value. The parser validates each value, so handlers can rely on its syntax.
enum class FlagType : uint8_t {
  kBool,
  kString,
  kStringList,  // repeatable
  kCommaList,   // repeatable, and each value is split at commas
  kInt,
  kUint,      // not negative
  kDuration,  // such as 1m30s
  kBytes,     // such as 64m
  kCpus,      // such as 1.5
  kFloat,
  kFilter,  // KEY=VALUE, repeatable
};

struct Flag {
  std::string_view name;
  char shorthand = 0;
  FlagType type = FlagType::kString;
  std::string_view help;
  std::string_view default_value = {};  // also shown in the help
  std::string_view replaced_by = {};    // set if this is an old name of another flag
};

using Flags = std::span<const Flag>;

// Holds the flags and positional arguments of one command line. Flags are looked up by their long name. has()
// and get_list() see only the values that the user gave, whereas get() falls back to the default.
class Args {
 public:
  bool has(std::string_view name) const { return values_.contains(name); }
  bool get_bool(std::string_view name) const { return get(name) == "true"; }
  // Returns the last given value, or the flag's default.
  std::string get(std::string_view name) const;
  const std::vector<std::string>& get_list(std::string_view name) const;
  // Returns 0 if the flag has neither a value nor a default.
  int64_t get_int(std::string_view name) const;
  // Returns nullopt if the flag is not given.
  std::optional<int64_t> get_optional_int(std::string_view name) const {
    return has(name) ? std::optional(get_int(name)) : std::nullopt;
  }
  void add(const Flag& flag, std::string value);
  void set_defaults(std::span<const Flags> flag_sets);

  std::vector<std::string> positional;

 private:
  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  std::map<std::string, std::string, std::less<>> defaults_;
};

// A flag's value is invalid. Commands print their usage line with such an error.
inline constexpr ErrorReason kInvalidFlagValue{"invalid flag value"};

// Returns the error of the Docker CLI. `flag` is its name as the help shows it, such as "-e, --env".
inline std::unexpected<Error> invalid_flag_value(const std::string& flag, const std::string& value,
                                                 const std::string& problem) {
  return fail(Code::kInvalid, kInvalidFlagValue,
              "invalid argument \"" + value + "\" for \"" + flag + "\" flag: " + problem);
}

struct Session;

// An entry of a command table. The flags are split into several sets, so that commands can share a set.
struct Command {
  std::string_view name;       // such as "container ls"
  std::string_view aliases;    // such as "ps, container list"
  std::string_view arguments;  // such as "CONTAINER [CONTAINER...]"; determines the argument count
  std::string_view help;
  std::array<Flags, 4> flags;
  // The handler returns the exit code. If it returns an error, the CLI prints it and exits with 1.
  Result<int> (*run)(Session&);
  bool stops_at_positional = false;  // Flag parsing stops at the first positional argument.
};

using CommandTable = std::span<const Command>;
// Returns the command tables of all groups.
std::span<const CommandTable> all_commands();
// Returns the description of a group such as "container", or an empty string if there is no such group.
std::string_view group_description(std::string_view group);

// Returns the longest group that the first arguments spell, such as "stack data", and removes these
// arguments. Returns an empty string if there is none.
std::string find_group(std::vector<std::string>& args);
// Finds the command whose name or alias the first arguments spell, and removes these arguments. Returns null
// if there is none.
const Command* find_command(std::vector<std::string>& args);
// Returns the one-word alias if there is one, such as "ps" for "container ls", and the full name otherwise.
std::string shortest_name(const Command& command);

struct ArgumentCount {
  // `max` is std::string::npos if there is no limit.
  size_t min = 0, max = 0;
};
// Derives the number of positional arguments from `Command::arguments`.
ArgumentCount argument_count(const Command& command);

}  // namespace panal::cli
