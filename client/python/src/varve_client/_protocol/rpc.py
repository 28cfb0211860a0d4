"""The methods that the client calls."""

from typing import Generic, TypeVar

from google.protobuf.message import Message

from . import pb
from .descriptors import PATHS

Request = TypeVar("Request", bound=Message)
Response = TypeVar("Response", bound=Message)


class Method(Generic[Request, Response]):
    def __init__(self, request: type[Request], response: type[Response]) -> None:
        self.request, self.response = request, response
        self.path = PATHS[request, response]


AppendStream = Method(pb.AppendStreamRequest, pb.AppendStreamResponse)
CheckShare = Method(pb.CheckShareRequest, pb.CheckShareResponse)
Consume = Method(pb.ConsumeRequest, pb.ConsumeResponse)
CreateGroup = Method(pb.CreateGroupRequest, pb.CreateGroupResponse)
CreateIndex = Method(pb.CreateIndexRequest, pb.CreateIndexResponse)
CreateLogs = Method(pb.CreateLogsRequest, pb.CreateLogsResponse)
DeleteGroup = Method(pb.DeleteGroupRequest, pb.DeleteGroupResponse)
DescribeGroup = Method(pb.DescribeGroupRequest, pb.DescribeGroupResponse)
DropIndex = Method(pb.DropIndexRequest, pb.DropIndexResponse)
DropLog = Method(pb.DropLogRequest, pb.DropLogResponse)
Erase = Method(pb.EraseRequest, pb.EraseResponse)
EraseFields = Method(pb.EraseFieldsRequest, pb.EraseFieldsResponse)
GetAppend = Method(pb.GetAppendRequest, pb.GetAppendResponse)
GetHead = Method(pb.GetHeadRequest, pb.GetHeadResponse)
GetPosition = Method(pb.GetPositionRequest, pb.GetPositionResponse)
GetSource = Method(pb.GetSourceRequest, pb.GetSourceResponse)
ListIndexes = Method(pb.ListIndexesRequest, pb.ListIndexesResponse)
ListLogs = Method(pb.ListLogsRequest, pb.ListLogsResponse)
ListShares = Method(pb.ListSharesRequest, pb.ListSharesResponse)
ListSources = Method(pb.ListSourcesRequest, pb.ListSourcesResponse)
ListTimers = Method(pb.ListTimersRequest, pb.ListTimersResponse)
MatchFields = Method(pb.MatchFieldsRequest, pb.MatchFieldsResponse)
Read = Method(pb.ReadRequest, pb.ReadResponse)
ReadBatch = Method(pb.ReadBatchRequest, pb.ReadBatchResponse)
ReadLatest = Method(pb.ReadLatestRequest, pb.ReadLatestResponse)
ResumeSources = Method(pb.ResumeSourcesRequest, pb.ResumeSourcesResponse)
RewindGroup = Method(pb.RewindGroupRequest, pb.RewindGroupResponse)
SkipEvents = Method(pb.SkipEventsRequest, pb.SkipEventsResponse)
Subscribe = Method(pb.SubscribeRequest, pb.SubscribeResponse)
WatchLogs = Method(pb.WatchLogsRequest, pb.WatchLogsResponse)
