#include "swarm/spec/backup_label.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("backup label: an invalid value causes a warning wherever a service has it") {
  ServiceSpec spec;
  spec.name = "db";
  spec.task.container.mounts.emplace_back();
  CHECK(backup_label_warning(spec).empty());
  for (Labels* labels :
       {&spec.labels, &spec.task.container.labels, &spec.task.container.mounts[0].volume_labels}) {
    (*labels)[kBackupLabel] = "paused";
    CHECK(backup_label_warning(spec).starts_with("service db has the invalid label panal.backup=paused,"));
    (*labels)[kBackupLabel] = " Pause";
    CHECK(backup_label_warning(spec).empty());
  }
}

}  // namespace panal
