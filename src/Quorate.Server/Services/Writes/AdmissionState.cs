using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The steps of <see cref="WriteAdmission"/>. Their order is the precedence of their errors.</summary>
internal enum AdmissionStep
{
    Request,
    Serving,
    Claims,
    Compares,
    Quota,
    Prefetch,
    Availability,
    Permission,
    Proposal,
    Stamps,
    Leader,
    Memory,
    Done,
}

/// <summary>The progress of one write through admission. It is a struct so that a put does not allocate it.</summary>
internal struct AdmissionState(ValidCommand valid, CallOptions options, AdmissionStep firstStep)
{
    public readonly ValidCommand Valid => valid;

    public readonly Command Command => valid.Command;

    public readonly CallOptions Options => options;

    /// <summary>The first step that the write has not passed.</summary>
    public AdmissionStep Step { get; set; } = firstStep;

    /// <summary>The latest wait that has ended without an error.</summary>
    public WaitReason LastWait { get; set; }

    /// <summary>The stored values that applying the command may read.</summary>
    public ApplyInputs Inputs { get; } = new(valid.Command);

    /// <summary>Why the write did not fit when the quota was last checked.</summary>
    public QuotaResult Shortfall { get; set; }

    /// <summary>The space reserved for the write, which must be released if it is not admitted.</summary>
    public QuotaReservation Reserved { get; set; }

    public CallerAuthor? Author { get; set; }

    public Proposal? Proposal { get; set; }

    public readonly AdmittedWrite ToAdmitted() => new(Proposal!, Reserved);
}

/// <summary>A write that has passed all checks, and the storage quota reserved for it until it completes.</summary>
internal readonly record struct AdmittedWrite(Proposal Proposal, QuotaReservation Reserved);
