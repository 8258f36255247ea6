// Serializes the state of a lab for the web UI, as one line of JSON.
#pragma once
#include <string>

#include "lab/lab_state.h"

namespace panal {

// The operations that the web UI has started, and their outcome.
struct LabActivity {
  bool is_starting = false, is_stopping = false;
  std::string image;  // the most recently requested image
  bool is_image_loaded = false;
  std::string error;  // of the last failed operation
};

std::string lab_state_line(const LabState& lab, const LabActivity& activity);

}  // namespace panal
