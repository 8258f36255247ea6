// What the program can be; each returns its exit code.
#pragma once
#include <string>

namespace pipeline {

/// Takes pictures until it is told to end.
int work();
/// Whether the worker in this container gives signs of life.
int check_health();
/// Shows the queue and the workers, again and again unless `once`.
int monitor(bool once);

/// The first demo: a task for each filter, and the queue as it is then.
int send_some(const std::string& folder);
/// Every photograph of a folder through every filter; waits, checks, and writes the results to `out`.
int send_all(const std::string& folder, const std::string& out, int count);
/// The third demo: ten pictures, who did them, and how long it took; Python's workers too, where there are
/// any.
int test_all(const std::string& folder, const std::string& out);

}  // namespace pipeline
