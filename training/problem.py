class Problem(Exception):
    """Something that the person can mend. The message says what."""
