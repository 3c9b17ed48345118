"""What is stored about a learner: progress, attempts, exams and exports."""
