// Turns the status of backups into entries of the list of problems. It does no I/O.
#pragma once
#include "model/backups.h"
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// `store` is null outside a swarm. `report` must already have the problems of the nodes' disks.
void check_backup_status(const BackupStatus& status, const Store* store, const std::string& self_id,
                         WallTime now, DoctorReport& report);

}  // namespace panal
