"""The job queue, beside arq and Procrastinate, and at scale."""
