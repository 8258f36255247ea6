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

}  // namespace panal::project_restore
