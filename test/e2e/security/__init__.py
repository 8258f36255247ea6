"""What users, images and other hosts must not be able to do."""
