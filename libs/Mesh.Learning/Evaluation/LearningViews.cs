using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Learning.Lessons;

namespace Mesh.Learning.Evaluation;

/// <summary>What a router has learned from feedback: <c>GET /mesh/learning</c>.</summary>
/// <param name="Idle">Why feedback has no say now; null when it has.</param>
/// <param name="Member">The name under which its routers share their feedback.</param>
/// <param name="Lessons">Pieces of feedback that are kept.</param>
/// <param name="Ignored">Of them, those that people voted to leave out.</param>
/// <param name="Waiting">Of them, those that the swarm has not had yet.</param>
/// <param name="Yours">Of them, the caller's own.</param>
/// <param name="Answers">Answers of this router since it began.</param>
/// <param name="Changed">Of them, those that another expert led than the gate alone would have chosen.</param>
/// <param name="Replayed">So many of the newest rated questions are behind <paramref name="Moves"/> and the experts' leads.</param>
/// <param name="Moves">Most frequent first.</param>
public sealed record LearningStatus(
    LearningMethod Method, string? Idle, string Member, int Lessons, int Ignored, int Waiting, int People, int Yours, long Answers, long Changed, int Replayed,
    IReadOnlyList<ExpertLearning> Experts, IReadOnlyList<Move> Moves);

/// <param name="Up">Liked answers that it led.</param>
/// <param name="Down">Answers that it led and that were not liked.</param>
/// <param name="Bonus">Its mean bonus on the replayed questions, in nats, beside the mean of all experts.</param>
/// <param name="LedByGate">Replayed questions that it leads by the gate alone.</param>
/// <param name="LedNow">Replayed questions that it leads with feedback.</param>
public sealed record ExpertLearning(string Expert, int Up, int Down, double Bonus, int LedByGate, int LedNow);

/// <summary>So many replayed questions go to another expert than the gate's own choice.</summary>
public sealed record Move(string From, string To, int Questions);

/// <summary>Ways of choosing, judged by <see cref="PastTraffic"/>: <c>GET /mesh/learning/evaluation</c>. An estimate is null where the traffic says nothing.</summary>
/// <param name="Regression">With the feedback that counts now.</param>
/// <param name="Candidate">Also without the feedback that the request names; null where it names none.</param>
public sealed record TrafficEvaluation(Estimate? AsAnswered, Estimate? GateAlone, Estimate? Regression, Estimate? Candidate);

/// <summary><c>DELETE /mesh/learning/feedback</c>.</summary>
/// <param name="Lessons">Removed from what all routers of the member learn from.</param>
/// <param name="Lines">Removed from the file of feedback of the router that was asked.</param>
public sealed record Forgotten(int Lessons, int Lines);

/// <summary>How these travel, and the lines of <c>GET /mesh/learning/feedback</c>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(LearningStatus))]
[JsonSerializable(typeof(TrafficEvaluation))]
[JsonSerializable(typeof(Forgotten))]
[JsonSerializable(typeof(Lesson))]
public sealed partial class LearningJson : JsonSerializerContext;
