"""What the terminal shows: the console, panes, questions, and the tables of long results."""
