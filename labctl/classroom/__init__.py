"""The front end for a teacher: one lab and one link per student, behind one gateway.

Rosters, grades, the teacher's page, and the placement of labs on this host or on Incus belong here.
"""
