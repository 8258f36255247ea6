#include "model/stack.h"

#include <algorithm>

#include "model/enum_names.h"

namespace panal {

static constexpr auto kRevisionCauses = std::to_array<std::string_view>(
    {"existing", "deploy", "update", "rollback", "service-rollback", "follow-tag"});
std::string_view name_of(RevisionCause cause) { return kRevisionCauses[static_cast<size_t>(cause)]; }
bool from_name(std::string_view name, RevisionCause& out) { return find_enum(kRevisionCauses, name, out); }

static constexpr auto kAtomicStates = std::to_array<std::string_view>(
    {"sending", "watching", "failed", "succeeded", "rolled-back", "rollback-failed", "superseded"});
std::string_view name_of(AtomicState state) { return kAtomicStates[static_cast<size_t>(state)]; }
bool from_name(std::string_view name, AtomicState& out) { return find_enum(kAtomicStates, name, out); }

PANAL_RECORD_MEMBERS(StackHistory);

const Revision* StackHistory::find(uint64_t number) const {
  const auto found = std::ranges::find(revisions, number, &Revision::number);
  return found == revisions.end() ? nullptr : &*found;
}

std::map<std::string, const RecordedSpec*> StackHistory::specs_of(uint64_t revision) const {
  std::map<std::string, const RecordedSpec*> out;
  for (const RecordedSpec& recorded : specs)
    if (recorded.is_in(revision)) out[recorded.spec.name] = &recorded;
  return out;
}

bool StackHistory::has_services() const {
  return std::ranges::count(specs, 0, &RecordedSpec::last_revision) > 0;
}

bool StackHistory::has_failed(const Revision& revision) const {
  return revision.is_undone || std::ranges::any_of(specs, [&revision](const RecordedSpec& recorded) {
           return recorded.has_failed && recorded.first_revision == revision.number;
         });
}

uint64_t StackHistory::previous() const {
  uint64_t number = 0;
  for (const Revision& revision : revisions)
    if (revision.number < latest() && !has_failed(revision) && !specs_of(revision.number).empty())
      number = revision.number;
  return number;
}

}  // namespace panal
