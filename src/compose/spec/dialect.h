// Selects the rules by which Compose files are loaded. Docker has two readers for the same file format, and
// they disagree about quoting, splitting and merging.
#pragma once
#include <cstdint>

namespace panal::compose {

enum class Dialect : uint8_t {
  kCompose,  // the rules of `docker compose`
  kStack,    // the rules of `docker stack deploy`, with Compose's rules for fields that it lacks
};

// How `Dialect::kCompose` treats a list item that occurs more than once. Panal runs a project by Compose 2's
// rules. It applies the others only to recognize the config hash of an existing container.
enum class MergeRules : uint8_t {
  kCompose2,
  kCompose5,  // drops an item of a later file that is written exactly like an earlier item
  kPanal06,   // up to 0.6.1, the groups 1 and "1" were equal, and inherited env file paths were not cleaned
};

}  // namespace panal::compose
