"""The add-ons that the lab builds, or validates without images."""
