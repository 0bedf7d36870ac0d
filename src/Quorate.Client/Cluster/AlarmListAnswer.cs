namespace Quorate.Client;

/// <summary>Alarms that were listed or disarmed.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="Alarms">The alarms.</param>
public sealed record AlarmListAnswer(AnswerHeader Header, IReadOnlyList<MemberAlarm> Alarms) : Answer(Header);
