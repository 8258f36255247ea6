// Completes the fixes that change a service of a stack.
#pragma once
#include "model/cluster.h"
#include "model/doctor_report.h"
#include "model/stack.h"

namespace panal {

inline void advise_on_stack_file(const Service& service, Problem& problem) {
  if (const std::string stack = stack_of(service.spec.labels); !stack.empty())
    problem.fix += " If you change the service, also change the file of the stack " + stack +
                   ", or its next deployment reverts that.";
}

}  // namespace panal
