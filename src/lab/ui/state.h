// What the page is told of a playground: one line of JSON.
#pragma once
#include <string>

#include "lab/lab.h"

namespace panal {

/// What was asked for by the page and is not done.
struct LabWork {
  bool starts = false, ends = false;
  std::string image;  // the last one that was to be brought
  bool image_is_here = false;
  std::string error;  // of the last thing that failed
};

std::string lab_line(const Lab& lab, const LabWork& work);

}  // namespace panal
