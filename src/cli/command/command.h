// The table of commands: what is typed, which flags it takes, what it does. Parsing, help, completion and the
// manual are made from it.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::cli {

/// What a flag's value is. All are checked while parsing, so that what runs may trust them.
enum class FlagType : uint8_t {
  kBool,
  kString,
  kStringList,  // may be given several times
  kCommaList,   // as kList, and each value is a list itself, with commas
  kInt,
  kUint,      // not below 0
  kDuration,  // 1m30s
  kBytes,     // 64m
  kCpus,      // 1.5
  kFloat,
  kFilter,  // key=value, several times
};

struct Flag {
  std::string_view name;
  char shorthand = 0;
  FlagType type = FlagType::kString;
  std::string_view help;
  std::string_view default_value = {};  // its value when it is not given; help shows it
  std::string_view replaced_by = {};    // an old name that still works
};

using Flags = std::span<const Flag>;

class Args {
 public:
  bool has(std::string_view name) const { return values_.contains(name); }
  bool get_bool(std::string_view name) const { return get(name) == "true"; }
  /// The last value that was given, else the flag's own default.
  std::string get(std::string_view name) const;
  const std::vector<std::string>& get_list(std::string_view name) const;
  /// 0 if there is none.
  int64_t get_int(std::string_view name) const;
  void add(const Flag& flag, std::string value);
  void set_defaults(std::span<const Flags> flag_sets);

  std::vector<std::string> positional;

 private:
  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  std::map<std::string, std::string, std::less<>> defaults_;
};

struct Session;

struct Command {
  std::string_view name;       // "container ls"
  std::string_view aliases;    // every other way to type it: "ps, container list"
  std::string_view arguments;  // "CONTAINER [CONTAINER...]"; says how many there may be
  std::string_view help;
  std::array<Flags, 4> flags;
  Result<int> (*run)(Session&);
  bool stops_at_positional = false;  // after the first word all belongs to another program
};

using CommandTable = std::span<const Command>;
/// One table for each noun.
std::span<const CommandTable> all_commands();
/// "containers" for "container": a sentence for help; empty: no such group.
std::string_view group_description(std::string_view group);

/// Commands whose name or alias the first words are; takes these words away. Null: none.
const Command* find_command(std::vector<std::string>& args);
/// How it is typed shortest: "ps" for "container ls".
std::string shortest_name(const Command& command);

struct ArgumentCount {
  size_t min = 0, max = 0;
};
ArgumentCount argument_count(const Command& command);

}  // namespace panal::cli
