// The hint of `panal doctor` for data that services use and that nothing backs up. This code does no I/O.
#pragma once
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// Whether the swarm has a backup target.
enum class BackupsConfigured { kNo, kYes };

// Adds at most one hint. A volume does not count if it has its own scheduled backups, if panal.backup=skip
// applies to it, or if a backup would not include it.
void check_volumes_have_backups(const Store& store, BackupsConfigured backups, DoctorReport& report);

}  // namespace panal
