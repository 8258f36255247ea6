// Prints where the services of a project run, and what a deployment changes at home.
#pragma once
#include "cli/home/messages.h"
#include "client/client.h"

namespace panal::deploy {

// `node` is the name of the home, or empty.
void print_places(const compose::ProjectPlaces& places, const std::string& node);
// Prints the edits that would let each service at home survive its node.
void print_availability_advice(const compose::ProjectPlaces& places, const std::string& node);
void print_home_changes(const std::string& project, const home::Preparation& preparation);

// Says what the container on the node with this ID loses, and how to repair it.
std::string describe_stranded(const client::Client& client, const std::string& node_id,
                              const std::string& node, const home::StrandedContainer& container);
// Returns the statement that a person confirms.
std::string summarize_stranded(const std::vector<home::StrandedContainer>& containers);

}  // namespace panal::deploy
