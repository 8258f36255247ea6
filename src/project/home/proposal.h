// Turns the plan for a goal into the response of a preparation, and leaves the goal's intent for its order.
#pragma once
#include "project/plan/plan.h"

namespace panal::project {

// Adds the plan's steps, consequences and warnings, and the questions that remain. Fails for an obstacle.
Result<> describe_plan(const HomeState& home, const Goal& goal, const Plan& plan, const Consent& consent,
                       Preparation& out);

// Sets `out.present` if no revision describes what the home runs. `out.release` must be complete.
Result<> find_present(const Machine& machine, const Store& store, const HomeState& home, const Goal& goal,
                      const Plan& plan, const PrepareRequest& request, Preparation& out);
// Whether the containers are those of the current release, and have been up for their monitor period.
bool is_settled(const Machine& machine, const HomeState& home, const PrepareRequest& request);

Result<> leave_intent(const Store& store, HomeAction action, const PrepareRequest& request,
                      const Preparation& out, Intent intent);

// Returns the release with its files, where the project is now. Fails if the node has lost its manifest.
Result<Release> read_earlier_release(const Store& store, const HomeState& home, const HomeRelease& stored);
// Returns the services of a release that a person had stopped.
std::vector<std::string> list_stopped_services(const HomeRelease& stored);

// Fails if the node lacks the service's image. `stored` has the image's name.
Result<> check_has_image(const Engine& engine, const ResolvedService& service, const HomeRelease& stored);

}  // namespace panal::project
