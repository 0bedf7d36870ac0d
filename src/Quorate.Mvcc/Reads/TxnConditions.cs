namespace Quorate.Mvcc;

/// <summary>Checks a transaction's compares and read revisions against the state before the transaction.</summary>
/// <param name="reader">Reads the state before the transaction.</param>
/// <param name="current">The revision of that state.</param>
/// <param name="usesChecksums">
/// Whether an equality compare may be decided from the stored value's length and checksum. Applying a log entry needs
/// this, because it must not fail on a damaged value.
/// </param>
internal readonly unsafe struct TxnConditions(KvReader reader, Revision current, bool usesChecksums = false)
{
    /// <summary>Whether all compares hold.</summary>
    public bool Holds(IReadOnlyList<TxnCompare> compares)
    {
        for (var i = 0; i < compares.Count; i++)
        {
            if (!Holds(CompareReader.Of(compares[i])))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Returns an error if a transaction's read revision is compacted or in the future. Only 0 means the newest
    /// revision here. Outside a transaction, a negative revision means the newest too.
    /// </summary>
    public ApplyError ValidateRevision(long revision, Revision oldest)
    {
        if (revision == 0)
        {
            return ApplyError.None;
        }

        if (revision > current.Value)
        {
            return ApplyError.FutureRevision;
        }

        return revision < oldest.Value ? ApplyError.Compacted : ApplyError.None;
    }

    // A null record is a missing key. As in etcd, it fails every value compare, and its numbers are all 0.
    private bool Holds(in CompareReader compare, Record* record)
    {
        if (compare.Target == CompareTarget.Value)
        {
            return record is not null && Holds(compare.Relation, CompareValue(compare, record));
        }

        var number = record is null ? 0 : compare.Target switch
        {
            CompareTarget.Version => record->Version,
            CompareTarget.CreateRevision => record->CreateRevision,
            CompareTarget.ModRevision => record->ModRevision,
            _ => record->Lease,
        };
        return Holds(compare.Relation, number.CompareTo(compare.Number));
    }

    private int CompareValue(in CompareReader compare, Record* record)
    {
        // A test for equality can often avoid the disk: a different length or checksum decides it. The sign of the
        // result does not matter then.
        if (usesChecksums && compare.Relation is not (CompareRelation.Greater or CompareRelation.Less)
            && !ValueReader.TryReadFromMemory(reader.Segments, record, out _))
        {
            var stored = ValueId.Of(SegmentRow.Of(record));
            if (!stored.Matches(compare.Value))
            {
                return 1;
            }

            // The length and checksum match. If every member has lost the stored bytes, they cannot be compared, so
            // treat the values as equal. Repair relies on the same two checks to accept a peer's copy of a value.
            var (segment, offset) = reader.Segments!.Locate(record->Row);
            if (segment.File.IsLost(offset, stored))
            {
                return 0;
            }
        }

        using var values = new ValueReader(reader.Segments);
        return values.Read(record).SequenceCompareTo(compare.Value);
    }

    private static bool Holds(CompareRelation relation, int order) => relation switch
    {
        CompareRelation.Equal => order == 0,
        CompareRelation.Greater => order > 0,
        CompareRelation.Less => order < 0,
        _ => order != 0,
    };

    /// <summary>Whether one compare holds.</summary>
    public bool Holds(in CompareReader compare)
    {
        if (KeyRange.IsSingle(compare.RangeEnd))
        {
            return Holds(compare, reader.Find(compare.Key, KvReader.Newest));
        }

        var hasKeys = false;
        var (cursor, end) = reader.Seek(compare.Key, compare.RangeEnd);
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.VersionAt(cursor.Value, KvReader.Newest);
            if (record is null)
            {
                // The key is deleted, but still in the index.
                continue;
            }

            hasKeys = true;
            if (!Holds(compare, record))
            {
                return false;
            }
        }

        // An empty range is compared like a key that does not exist.
        return hasKeys || Holds(compare, record: null);
    }
}
