#include "recovery/project/commands.h"

#include <doctest/doctest.h>

#include "model/backup_settings.h"

namespace panal::project_restore {
namespace {

using Objects = std::vector<std::string>;

// Returns the objects of the problems and hints that remain at that step of a restore of "shop".
Objects list_reported(Step step, const BackupSettings& settings = {}) {
  State state{.project = "shop", .stamp = "stamp", .position = {step}};
  state.restored.services.emplace_back().spec.name = "shop_old";
  state.previous.services.emplace_back().spec.name = "shop_new";
  const ObjectTable empty;
  ObjectEdit edit(empty);
  edit.put(settings);
  REQUIRE(write_state(edit, state));

  DoctorReport report;
  report.problems = {{.kind = ProblemKind::kBackupPaused, .object = "paused"},
                     {.kind = ProblemKind::kServiceTasks, .object = "service/shop_old"},
                     {.kind = ProblemKind::kServiceTasks, .object = "service/shop_new"},
                     {.kind = ProblemKind::kServiceTasks, .object = "service/blog_web"}};
  report.hints = {{.kind = ProblemKind::kProjectChanged, .object = "stack/shop"},
                  {.kind = ProblemKind::kProjectChanged, .object = "stack/blog"}};
  check_progress(edit.result(), report);
  Objects objects;
  for (const auto* list : {&report.problems, &report.hints})
    for (const Problem& problem : *list) objects.push_back(problem.object);
  return objects;
}

}  // namespace

TEST_CASE("project restore: its problem replaces those that it causes") {
  CHECK(list_reported(Step::kPrepare) == Objects{"service/shop_old", "service/shop_new", "service/blog_web",
                                                 "backups", "stack/shop", "stack/blog"});
  CHECK(list_reported(Step::kReplace) == Objects{"service/blog_web", "backups", "stack/blog"});
  CHECK(list_reported(Step::kEnded) == Objects{"paused", "service/shop_old", "service/shop_new",
                                               "service/blog_web", "stack/shop", "stack/blog"});
}

TEST_CASE("project restore: a pause of the backups that outlasts it stays a problem") {
  BackupSettings settings;
  settings.is_paused = true;
  CHECK(list_reported(Step::kReplace, settings) ==
        Objects{"paused", "service/blog_web", "backups", "stack/blog"});
}

TEST_CASE("project restore: those of one second set their data aside under different names") {
  const WallTime now(1'800'000'059s);
  const std::string first = make_stamp(now, ""), second = make_stamp(now, first);
  CHECK(first < second);
  CHECK(second < make_stamp(now, second));
  CHECK(make_stamp(now + 1h, second) == make_stamp(now + 1h, ""));
}

TEST_CASE("project restore: its undo outlasts later restores until one succeeds") {
  const ObjectTable empty;
  ObjectEdit edit(empty);
  const auto end = [&edit](bool is_undo, const std::string& failure) {
    State state = *read_state(edit, "shop");
    state.position = {Step::kEnded, is_undo};
    state.failure = failure;
    REQUIRE(write_state(edit, state));
    const std::string stamp = find_undoable(edit, "shop")->stamp;
    CHECK(describe(*read_state(edit, "shop"))->can_undo == !stamp.empty());
    return stamp;
  };
  const auto restore = [&](const std::string& stamp, bool is_undone, const std::string& failure) {
    REQUIRE(store_new_restore(edit, {.project = "shop", .stamp = stamp, .position = {Step::kPrepare}}));
    return end(is_undone, failure);
  };
  CHECK(restore("failed", /*is_undone=*/true, "no space").empty());
  CHECK(restore("first", /*is_undone=*/false, "") == "first");
  CHECK(restore("failed", /*is_undone=*/true, "no space") == "first");
  CHECK(restore("cancelled", /*is_undone=*/true, "") == "first");
  CHECK(restore("unstarted", /*is_undone=*/false, "a container has not started") == "unstarted");
  CHECK(end(/*is_undo=*/true, "") == "first");
  CHECK(restore("second", /*is_undone=*/false, "") == "second");
  CHECK(end(/*is_undo=*/true, "").empty());
}

}  // namespace panal::project_restore
