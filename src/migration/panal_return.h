// Undoes a rollback that has failed, so that Panal serves again. Every step may be repeated after a crash.
#pragma once
#include "migration/host.h"
#include "migration/journal.h"

namespace panal::migration {

// Whether Panal served when the rollback began, and still has everything that it had then.
bool can_return_to_panal(const Journal& journal);
// Makes the return final.
Result<> decide_return_to_panal(Journal& journal);
// Stops Docker, moves the volumes, and starts Panal and its containers. Returns what does not work.
Result<std::vector<std::string>> return_to_panal(const Host& host, Journal& journal, Duration timeout);

}  // namespace panal::migration
