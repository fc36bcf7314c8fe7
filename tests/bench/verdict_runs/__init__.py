"""The parts of the benchmark `verdicts`."""
