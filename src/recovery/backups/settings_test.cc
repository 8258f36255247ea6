#include "recovery/backups/settings.h"

namespace panal {

static const WallTime kFirstBackupDay = *parse_rfc3339("2027-01-07T00:00:00Z");

TEST_CASE("backup retention: rules are validated") {
  CHECK(parse_keep(" Daily:7, last:2")->size() == 2);
  CHECK(parse_keep("all")->empty());
  for (const char* text :
       {"", "daily", "daily:0", "yearly:1", "daily:1,daily:2", "daily:600,last:600", "all,daily:1"})
    CHECK_MESSAGE(!parse_keep(text), text);
}

TEST_CASE("backup schedule: a partial backup is repeated when its node returns") {
  const BackupSettings settings;
  const WallTime start = kFirstBackupDay + 3h;
  BackupState state{.last = {.started = start, .finished = start + 1min, .id = "a"}};
  Store store;
  const auto next = [&] { return next_backup_time(settings, state, &store, start + 2min); };
  CHECK((next() == start + 24h));

  state.last.gaps = {{.node_id = "n", .is_node_down = true}};
  store.nodes["n"].state = NodeState::kDown;
  CHECK((next() == start + 24h));
  store.nodes["n"].state = NodeState::kReady;
  CHECK((next() == start + 2min));

  state.last = {.started = start, .finished = start, .error = "unreachable"};
  state.failures = 30;
  CHECK((next() == start + 2h));
  state.last.finished = start + 1000h;
  CHECK((next() == start + 2min));
}

TEST_CASE("backup schedule: a copy with a flaw is not retried") {
  const BackupSettings settings;
  const WallTime start = kFirstBackupDay + 3h;
  BackupState state{.last = {.started = start, .finished = start + 1min, .id = "a"}};
  state.last.gaps = {{.has_flawed_copy = true}};
  CHECK((next_backup_time(settings, state, nullptr, start + 2min) == start + 24h));
  state.last.gaps.push_back({});
  CHECK((next_backup_time(settings, state, nullptr, start + 2min) == start + 2min));

  const BackupCopy first_pass{.time = start + 1s, .is_first_pass = true};
  CHECK(is_recent_first_pass(first_pass, settings, start + 23h));
  CHECK(!is_recent_first_pass(first_pass, settings, start + 24h));
  CHECK(!is_recent_first_pass({.time = start + 1s}, settings, start + 2min));
}

}  // namespace panal
