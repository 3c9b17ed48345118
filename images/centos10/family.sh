repositories=${repositories% resilientstorage}
