namespace Quorate.Client;

/// <summary>An alarm, which stops writes in the whole cluster.</summary>
/// <param name="MemberId">The member that it is about.</param>
/// <param name="Cause">What is wrong there.</param>
public readonly record struct MemberAlarm(ulong MemberId, AlarmCause Cause);
