// What the page is told of a playground: one line of JSON.
#pragma once
#include <string>

#include "lab/lab.h"

namespace panal {

/// What was asked for by the page and is not done.
struct LabActivity {
  bool is_starting = false, is_stopping = false;
  std::string image;  // the last one that was to be brought
  bool is_image_loaded = false;
  std::string error;  // of the last thing that failed
};

std::string lab_state_line(const Lab& lab, const LabActivity& activity);

}  // namespace panal
