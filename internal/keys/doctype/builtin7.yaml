# The settings of builtin6.yaml that key version 7 replaces.

# Many programs draw new instruction and end-to-end IDs for each export.
- name: pain.001
  new_ids: [/Document/*/GrpHdr/MsgId, /Document/*/PmtInf/PmtInfId, /Document/*/PmtInf/CdtTrfTxInf/PmtId]

- name: pain.008
  new_ids: [/Document/*/GrpHdr/MsgId, /Document/*/PmtInf/PmtInfId, /Document/*/PmtInf/DrctDbtTxInf/PmtId]
