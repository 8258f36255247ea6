// What the program can be; each returns its exit code.
#pragma once
#include <string>

namespace pipeline {

/// Takes pictures until it is told to end.
int run_worker();
/// Whether the worker in this container gives signs of life.
int check_health();
/// Shows the queue and the workers, again and again unless `once`.
int run_monitor(bool once);

/// The first demo: a task for each filter, and the queue as it is then.
int send_samples(const std::string& dir);
/// Every photograph of a folder through every filter; waits, checks, and writes the results to `out`.
int process_directory(const std::string& dir, const std::string& out_dir, int count);
/// The third demo: ten pictures, who did them, and how long it took; Python's workers too, where there are
/// any.
int run_benchmark(const std::string& dir, const std::string& out_dir);

}  // namespace pipeline
