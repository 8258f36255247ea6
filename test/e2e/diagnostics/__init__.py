"""`panal doctor`, the list of problems and the metrics."""
