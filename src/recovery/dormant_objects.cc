#include "recovery/dormant_objects.h"

#include <algorithm>

#include "model/alert_settings.h"
#include "model/backup_settings.h"
#include "store/user_objects.h"

namespace panal {

// Settings that cannot be read count as set up.
static bool may_have_backups(const ObjectTable& objects) {
  const auto settings = read_stored<BackupSettings>(objects);
  return !settings || !settings->target.url.empty();
}

static bool may_have_alerts(const ObjectTable& objects) {
  const auto settings = read_stored<AlertSettings>(objects);
  return !settings || settings->is_set_up();
}

void check_dormant_objects(const ObjectTable& dormant, const ObjectTable& active, DoctorReport& report) {
  if ((may_have_backups(dormant) && !may_have_backups(active)) ||
      (may_have_alerts(dormant) && !may_have_alerts(active)))
    report.hints.push_back(
        {.kind = ProblemKind::kBackupDormant,
         .message = "This machine's own backups and alerts have stopped since it joined a swarm.",
         .fix = "Make sure that the swarm has its own, which cover all nodes.",
         .commands = {"panal backup status", "panal alerts ls"},
         .object = "host"});

  const auto is_missing_user = [&active](const auto& entry) {
    const std::string& id = entry.first;
    return (id == UserDocument::kObjectId || id.starts_with(kUserObjectPrefix)) && !active.contains(id);
  };
  if (std::ranges::any_of(dormant, is_missing_user))
    report.hints.push_back(
        {.kind = ProblemKind::kDormantUsers,
         .message = "This machine's own users have had no access since it joined a swarm.",
         .fix = "On a manager, add those who still need access, and give them their new contexts.",
         .commands = {"panal user ls"},
         .object = "host"});
}

}  // namespace panal
