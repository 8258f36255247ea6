// Prints where the services of a project run, and what a plan changes at home.
#pragma once
#include "project/model/messages.h"

namespace panal::deploy {

// `node` is the name of the home, or empty.
std::vector<std::string> format_places(const compose::ProjectPlaces& places, const std::string& node);
// Prints the edits that would let each service at home survive its node.
void print_availability_advice(const compose::ProjectPlaces& places, const std::string& node);
// Shortens the name of an anonymous volume.
std::string format_mount_source(const std::string& source);
std::vector<std::string> format_home_plan(const project::Preparation& preparation);

}  // namespace panal::deploy
