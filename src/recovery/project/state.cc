#include "recovery/project/state.h"

namespace panal::project_restore {

static constexpr size_t kMaxStateBytes = 8 << 20;

Result<State> read_state(const ObjectEdit& objects, const std::string& project) {
  const StoredObject* object = objects.find(kObjectPrefix + project);
  if (!object) return State{};
  TRY(const auto settings, objects.get<BackupSettings>());
  const auto state = decode_stored_object<State>(*object);
  return state && state->writer == settings.writer ? *state : State{};
}

Result<State> find_undoable(const ObjectEdit& objects, const std::string& project) {
  TRY(State state, read_state(objects, project));
  if (!state.is_undone()) return state;
  return state.earlier.empty() ? State{} : std::move(state.earlier.front());
}

std::optional<State> find_active(const ObjectEdit& objects) {
  for (const std::string& id : objects.ids_with_prefix(kObjectPrefix))
    if (auto state = read_state(objects, id.substr(std::string_view(kObjectPrefix).size()));
        state && state->is_active())
      return std::move(*state);
  return std::nullopt;
}

Result<> write_state(ObjectEdit& edit, State state) {
  TRY(auto settings, edit.get<BackupSettings>());
  if (state.is_active())
    state.has_paused_backups |= !std::exchange(settings.is_paused, true);
  else if (std::exchange(state.has_paused_backups, false))
    settings.is_paused = false;
  edit.put(settings);
  if (!state.is_active()) edit.restore_holds = RestoreHolds{};
  if (!state.is_active() && !state.position.is_undo && state.failure.empty()) state.earlier.clear();

  std::string text = encode_json(state);
  if (text.size() > kMaxStateBytes)
    return fail(Code::kTooLarge, "the definitions of the project's containers and services exceed 8 MiB");
  edit.put_text(kObjectPrefix + state.project, std::move(text));
  return {};
}

}  // namespace panal::project_restore
