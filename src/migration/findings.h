// Finds what would be lost or fail in a migration of this host, and how Panal differs for its objects.
#pragma once
#include "migration/report.h"
#include "migration/survey.h"

namespace panal::migration {

// It changes nothing.
Result<Report> examine(const Host& host, const Layout& layout, const Inventory& inventory,
                       const Options& options);

}  // namespace panal::migration
