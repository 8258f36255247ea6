// The checks that concern the images of services that no registry has. This code does no I/O.
#pragma once
#include "manager/image_shortages.h"
#include "model/doctor_report.h"
#include "store/store.h"

namespace panal {

// An image that is missing only for a rollback gets a note, because it is often a typo that has been
// corrected.
void check_images(const Store& store, const std::vector<ImageShortage>& shortages, DoctorReport& report);

}  // namespace panal
