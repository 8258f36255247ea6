// Prints where the services of a project run, and what a deployment changes at home.
#pragma once
#include "cli/home/messages.h"

namespace panal::deploy {

// `node` is the name of the home, or empty.
void print_places(const compose::ProjectPlaces& places, const std::string& node);
// Prints the edits that would let each service at home survive its node.
void print_availability_advice(const compose::ProjectPlaces& places, const std::string& node);
void print_home_changes(const std::string& project, const home::Preparation& preparation);

}  // namespace panal::deploy
